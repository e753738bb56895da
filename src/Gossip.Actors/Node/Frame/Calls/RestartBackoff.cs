namespace Gossip.Actors.Node.Frame.Calls;

/// <summary>Growing waits between the restarts of an actor that fails repeatedly.</summary>
internal sealed class RestartBackoff
{
    /// <summary>Wait after the first fault of a series.</summary>
    public static readonly TimeSpan Min = TimeSpan.FromMilliseconds(100);

    /// <summary>Longest wait: a full disk is tested this often.</summary>
    private static readonly TimeSpan Max = TimeSpan.FromSeconds(5);

    /// <summary>Running time after which an actor is healthy and its backoff starts over.</summary>
    private static readonly TimeSpan Healthy = TimeSpan.FromSeconds(30);

    private TimeSpan _next = Min;

    public TimeSpan After(TimeSpan lived)
    {
        var wait = lived > Healthy ? Min : _next;
        _next = Backoff.Next(wait, Max);
        return wait;
    }
}
