namespace Gossip.Host.Tests.Lifecycle;

/// <summary>
/// Combines every host with every ending, order of registration, store and feature. A combination
/// runs unless <see cref="Exclusions"/> names it.
/// </summary>
internal static class Matrix
{
    public static IReadOnlyList<Exclusion> Exclusions { get; } =
    [
        new(HostKind.Node, Registration.NodeLast, "Each part is started on a running node."),
        new(HostKind.Node, Feature.Outbox, "Its relay is a hosted service."),
        new(HostKind.Node, Feature.SignalR, "The backplane needs a .NET host."),
        new(HostKind.Node, Feature.FusionCache, "The backplane needs a .NET host."),
        new(HostKind.AddGossip, Ending.SystemEnd, "The node owns its system, and ends it itself."),
        new(HostKind.Command, Registration.NodeLast, "The command has one fixed order."),
        new(HostKind.Command, Ending.Disposal, "Every signal that it handles causes a stop."),
        new(HostKind.Command, Ending.SystemEnd, "The node owns its system, and ends it itself."),
        new(HostKind.Command, Feature.Responders, "Its HTTP API can only send requests."),
        new(HostKind.Command, Feature.Outbox, "The command has no application database."),
        new(HostKind.Command, Feature.SignalR, "The command has no hubs."),
        new(HostKind.Command, Feature.FusionCache, "The command has no cache."),
    ];

    public static IEnumerable<Cell> Cells =>
        from host in Enum.GetValues<HostKind>()
        from ending in Enum.GetValues<Ending>()
        from order in Enum.GetValues<Registration>()
        from store in Enum.GetValues<StoreKind>()
        select new Cell(host, ending, order, store);

    /// <summary>Returns the arguments of the cells that run with a store.</summary>
    public static TheoryData<HostKind, Ending, Registration> RowsOf(StoreKind store)
    {
        TheoryData<HostKind, Ending, Registration> rows = [];
        foreach (var cell in Cells.Where(cell => cell.Store == store && !IsExcluded(cell)))
        {
            rows.Add(cell.Host, cell.Ending, cell.Order);
        }

        return rows;
    }

    public static bool IsExcluded(Cell cell) =>
        Excludes(cell.Host, cell.Ending) || Excludes(cell.Host, cell.Order);

    public static bool Excludes(HostKind host, Enum choice) =>
        Exclusions.Any(exclusion => exclusion.Host == host && exclusion.Choice.Equals(choice));

    /// <summary>An ending, an order or a feature that does not apply to a host.</summary>
    internal sealed record Exclusion(HostKind Host, Enum Choice, string Reason);
}
