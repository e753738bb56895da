using Gossip.Tests;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>Runs the cells of the <see cref="Matrix"/> in which a node has its own disk.</summary>
[Slow]
[Row("G52")]
[Collection(ListensToProcess.Name)]
public sealed class DiskLifecycleTests
{
    public static TheoryData<HostKind, Ending, Registration> Rows => Matrix.RowsOf(StoreKind.Disk);

    [Theory]
    [MemberData(nameof(Rows))]
    public Task Nothing_is_lost_repeated_or_left_locked(
        HostKind host, Ending ending, Registration order) =>
        Scenario.RunAsync(new(host, ending, order, StoreKind.Disk), database: null);
}
