using System.Collections.Immutable;

namespace Gossip.Actors.Features.Metrics;

/// <summary>
/// Values from the store for a collector of metrics. A collector must not wait for the store, so it
/// gets the last values, and each collection starts the read for the next.
/// </summary>
internal sealed class BackgroundReading<T>(Func<Task<ImmutableArray<T>>> read, TimeProvider time)
{
    /// <summary>Values that were read for this very collection are not read again.</summary>
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task _refresh = Task.CompletedTask;
    private ImmutableArray<T> _latest = [];
    private long? _readAt;

    /// <summary>Accepts values that were just read, and returns them.</summary>
    public ImmutableArray<T> Update(ImmutableArray<T> values)
    {
        lock (_gate)
        {
            _readAt = time.GetTimestamp();
            return _latest = values;
        }
    }

    public ImmutableArray<T> Collect()
    {
        lock (_gate)
        {
            if (_refresh.IsCompleted && (_readAt is not { } at || time.GetElapsedTime(at) > AgeMin))
            {
                _refresh = Task.Run(RefreshAsync);
            }

            return _latest;
        }
    }

    public async Task RefreshAsync()
    {
        try
        {
            Update(await read().ConfigureAwait(false));
        }
        catch (GossipException)
        {
            // The store reports its own faults, and the last values stay.
        }
    }
}
