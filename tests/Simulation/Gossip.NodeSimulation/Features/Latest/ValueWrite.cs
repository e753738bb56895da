namespace Gossip.NodeSimulation;

/// <summary>A put or a deletion. It may take effect even if the call fails.</summary>
internal sealed class ValueWrite(string marker, Command step, Instance instance, ValueWrite? seen)
{
    /// <summary>Has the marker, so that readers can also identify a deletion.</summary>
    public const string Header = "write";

    /// <summary>Corrections are estimates, which can change a little during a call.</summary>
    private static readonly TimeSpan Imprecision = TimeSpan.FromMilliseconds(100);

    public string Marker => marker;

    public Dictionary<string, string> Headers => new() { [Header] = marker };

    public string Key { get; } = step.Text("key");

    public bool IsDeletion { get; } = step.Verb == "delete";

    public TimeSpan? TimeToLive { get; } = step.Has("ttl") ? step.Duration("ttl") : null;

    public Instance Instance => instance;

    /// <summary>The write that was winning at the node, if this one must replace it.</summary>
    public ValueWrite? Seen => seen;

    /// <summary>The write of the same key that comes before it in its batch.</summary>
    public ValueWrite? Preceding { get; set; }

    /// <summary>The node's clock when the call began and, if it did, when it ended.</summary>
    public List<ClockBelief> Clocks { get; } = [ClockBelief.Read(instance)];

    public DateTimeOffset EarliestTime => Clocks.Min(clock => clock.Time) - Imprecision;

    public DateTimeOffset EarliestVersion => Clocks.Min(clock => clock.EarliestTime) - Imprecision;

    public DateTimeOffset LatestTime => Clocks.Max(clock => clock.Time) + Imprecision;

    public TimeSpan? AcknowledgedAt { get; set; }

    public bool IsAcknowledged => AcknowledgedAt is not null;

    public bool HasGivenVersion { get; } = step.Has("version");

    /// <summary>Null until a reader has seen the write, unless the caller gives it.</summary>
    public DateTimeOffset? Version { get; set; } = FindGivenVersion(step);

    /// <summary>The argument "version" counts seconds from a time in the recent past.</summary>
    public static DateTimeOffset? FindGivenVersion(Command step) =>
        step.Has("version") ? EventLoop.Origin - 10.Seconds() + step.Duration("version") : null;

    /// <summary>Whether a node that has this write must not show the other one, or none.</summary>
    public bool WinsOver(ValueWrite? other) =>
        other is null || other == seen || other == Preceding
        || (Version ?? EarliestTime) > other.Version;

    public override string ToString() => marker;
}
