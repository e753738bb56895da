namespace Gossip.Actors.Features.Metrics;

/// <summary>
/// Lets several readers that are asked one after the other share one look at something. A reader
/// that is asked again begins the next.
/// </summary>
internal sealed class SharedLook<T>(Func<T> look, TimeProvider time) where T : class
{
    /// <summary>Age at which a look is repeated, whoever asks.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private T? _latest;
    private long _at;

    /// <summary>Makes a reader; each gets a look at most once.</summary>
    public Func<T> Reader()
    {
        T? seen = null;
        return () =>
        {
            lock (_gate)
            {
                if (_latest is null || ReferenceEquals(seen, _latest)
                    || time.GetElapsedTime(_at) > AgeMax)
                {
                    (_latest, _at) = (look(), time.GetTimestamp());
                }

                return seen = _latest;
            }
        };
    }
}
