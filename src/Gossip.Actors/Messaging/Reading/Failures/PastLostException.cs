namespace Gossip.Actors.Messaging.Reading.Failures;

/// <summary>A topic actor can neither continue from its snapshot nor be replayed.</summary>
internal sealed class PastLostException(string reason)
    : Exception(
        $"{reason} To discard the state and start from the oldest remaining entry, resume with "
        + "--skip.");
