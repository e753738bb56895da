using System.Collections.Immutable;

namespace Gossip.Crash;

/// <summary>The present faults of the links, which also apply to new instances. Thread-safe.
/// </summary>
internal sealed class SeatLinks(SeatTimeline timeline, SeatSettings settings)
{
    private ImmutableList<Condition> _conditions = [];

    /// <summary>Returns what happens to the connections that others open to an instance.</summary>
    public IEnumerable<Condition> Of(string service, int number) =>
        settings.Routes == SeatRoutes.None
        || (settings.Routes == SeatRoutes.OneWay && int.IsOddInteger(number))
            ? [new() { IsBlocked = true, Resets = int.IsOddInteger(settings.Seed) }]
            : _conditions.Where(fault => fault.Service is null || fault.Service == service);

    public async Task DisturbAsync(Condition condition, Func<Task> meanwhile)
    {
        // Without routes, the fault changes nothing, and so excuses nothing.
        using var period = settings.Routes == SeatRoutes.None ? null : timeline.Begin(
            condition.IsBlocked ? Disturbance.BlockedLinks : Disturbance.SlowLinks);
        ImmutableInterlocked.Update(ref _conditions, all => all.Add(condition));
        try
        {
            await meanwhile();
        }
        finally
        {
            ImmutableInterlocked.Update(ref _conditions, all => all.Remove(condition));
        }
    }

    internal sealed record Condition
    {
        /// <summary>
        /// Null stands for all services. Otherwise, its instances cannot reach each other, but can
        /// still dial those of the other services.
        /// </summary>
        public string? Service { get; init; }

        public TimeSpan Delay { get; init; }

        public bool IsBlocked { get; init; }

        /// <summary>Whether a block closes connections, instead of silencing them.</summary>
        public bool Resets { get; init; }
    }
}
