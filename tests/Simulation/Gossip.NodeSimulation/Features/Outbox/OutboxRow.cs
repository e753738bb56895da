namespace Gossip.NodeSimulation;

/// <summary>A message whose transaction has committed.</summary>
/// <param name="Marker">The whole content of the message.</param>
/// <param name="Step">The step that has saved it.</param>
/// <param name="Place">Its place in the order of commits and calls.</param>
/// <param name="SavedAt">The true time of the commit.</param>
/// <param name="ClockError">What remained of its node's error after the node's correction.</param>
internal sealed record OutboxRow(
    string Marker, Command Step, int Place, TimeSpan SavedAt, TimeSpan ClockError)
{
    /// <summary>The delay key or the message id, by which a later row can cancel it.</summary>
    public string? Name => Step.Find("timer") ?? Step.Find("id");

    public bool IsDelayed => Step.Has("delay");

    /// <summary>A deadline can be no better than the time that the saving node knew.</summary>
    public TimeSpan DueAt => IsDelayed ? SavedAt + Step.Duration("delay") + ClockError : SavedAt;

    /// <summary>When a later transaction canceled or replaced it.</summary>
    public TimeSpan? CanceledAt { get; set; }

    public TimeSpan? DeletedAt { get; set; }

    /// <summary>The times of the copies that readers have got first.</summary>
    public HashSet<DateTimeOffset> Dates { get; } = [];

    public bool WasHandled { get; set; }

    public bool MustPrecede(OutboxRow other) => IsDelayed == other.IsDelayed
        && (IsDelayed ? DueAt + 0.002.Seconds() < other.DueAt : Place < other.Place)
        && Step.Find("partition") is { } key && key == other.Step.Find("partition");

    public override string ToString() => Marker;
}
