namespace Gossip.Actors.Platform;

/// <summary>A loop that <see cref="SystemServices.StartLoop"/> has started.</summary>
internal interface IWorkLoop
{
    Task Ended { get; }

    /// <summary>Ends the current sleep of the loop, or else its next one. Thread-safe.</summary>
    void Wake();
}
