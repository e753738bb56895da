namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>Says who has sent a message and when, so that a receiver can detect losses.</summary>
/// <param name="Run">A random number that the sender has drawn at its start.</param>
/// <param name="Time">The reading of the sender's monotonic clock.</param>
/// <param name="Count">How many counted messages the run has sent before this message.</param>
/// <param name="PreviousTime">When it has sent the last of those.</param>
/// <param name="IsCounted">Whether the loss of this message matters.</param>
internal readonly record struct SenderEnvelope(
    long Run, TimeSpan Time, long Count, TimeSpan PreviousTime, bool IsCounted);
