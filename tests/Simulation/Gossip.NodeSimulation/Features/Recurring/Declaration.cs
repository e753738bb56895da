namespace Gossip.NodeSimulation;

/// <summary>An instance's declaration of a message that recurs every few seconds.</summary>
internal sealed class Declaration(Instance instance, int period, int maxMissed)
{
    public Instance Instance => instance;

    public int Period => period;

    /// <summary>The time that the missed occurrences which it publishes can span.</summary>
    public TimeSpan MissedSpan => (period * maxMissed).Seconds();

    public TimeSpan BeganAt { get; } = instance.Process.Loop.Now;

    /// <summary>Null until the node has accepted it.</summary>
    public TimeSpan? AcceptedAt { get; set; }

    /// <summary>The occurrences that a reader on the instance has got.</summary>
    public HashSet<TimeSpan> Received { get; } = [];

    /// <summary>When the instance was last seen without connected members.</summary>
    public TimeSpan AloneAt { get; set; }

    public bool Matches(TimeSpan at) => (long)at.TotalSeconds % period == 0;
}
