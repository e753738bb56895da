namespace Gossip.Crash;

/// <summary>A check of a <see cref="SeatRun"/> has failed.</summary>
internal sealed class SeatTrialException(string message) : Exception(message);
