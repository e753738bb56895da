namespace Gossip.Actors.Protocol.Replication.Mesh;

/// <summary>
/// Decides when a peer is told how much of its own logs is stored here. While its publishes wait
/// for acknowledgements, it says so and is told after each commit. Otherwise these heads only serve
/// its status, and are limited like all others.
/// </summary>
internal sealed class AuthorHeads(GossipMeshOptions options)
{
    /// <summary>Time after which an author that still waits says so again.</summary>
    public static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Time for which that counts. It outlasts a delay of the next request.</summary>
    public static readonly TimeSpan AwaitedTime = TimeSpan.FromSeconds(2);

    private readonly HeadsThrottle _throttle = new(options);
    private TimeSpan _awaitedUntil;

    /// <summary>Whether some heads have not been told yet.</summary>
    public bool IsWaiting => _throttle.IsWaiting;

    public bool AreAwaited(TimeSpan now) => now < _awaitedUntil;

    /// <summary>Takes the logs that grew in an interval, and returns those to tell now.</summary>
    public LogId[] Pass(LogId[] grown, TimeSpan now) =>
        AreAwaited(now) ? [] : _throttle.Pass(grown, now);

    /// <summary>Records that the author waits, and returns the logs that it was not told.</summary>
    /// <param name="grown">Its logs that grew in the current interval.</param>
    /// <param name="now">The time of its request.</param>
    public LogId[] Await(IEnumerable<LogId> grown, TimeSpan now)
    {
        var untold = AreAwaited(now) ? [] : _throttle.TakeAll().Union(grown).ToArray();
        _awaitedUntil = now + AwaitedTime;
        return untold;
    }
}
