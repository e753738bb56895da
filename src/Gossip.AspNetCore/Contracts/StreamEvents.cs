namespace Gossip.AspNetCore.Contracts;

/// <summary>The names of the events in the stream of a topic that carry no payload.</summary>
internal static class StreamEvents
{
    /// <summary>Begins a stream with cursors. Its id is the cursor of the start.</summary>
    public const string Start = "start";

    /// <summary>Moves the reader past payloads that its filter left out.</summary>
    public const string Passed = "passed";

    /// <summary>Ends a stream that does not follow, so that its reader can tell it is whole.
    /// </summary>
    public const string CaughtUp = "caught-up";
}
