using System.Reflection;
using Gossip.Tests;
using Xunit.Sdk;

namespace Gossip.Host.Tests.Lifecycle;

[Row("G52")]
public sealed class MatrixTests
{
    [Fact]
    public void Every_cell_either_runs_or_is_named_with_a_reason()
    {
        var running = CellsOf(typeof(DiskLifecycleTests), StoreKind.Disk)
            .Concat(CellsOf(typeof(SeatLifecycleTests), StoreKind.Seat))
            .ToList();

        Assert.All(Matrix.Cells, cell => Assert.NotEqual(
            Matrix.IsExcluded(cell), running.Contains(cell)));
        Assert.All(Matrix.Exclusions, exclusion => Assert.NotEmpty(exclusion.Reason));

        // A new exclusion must not shrink the matrix unnoticed.
        Assert.Equal(40, running.Count);
    }

    private static IEnumerable<Cell> CellsOf(Type tests, StoreKind store) =>
        from method in tests.GetMethods()
        from source in method.GetCustomAttributes<DataAttribute>()
        from row in source.GetData(method)
        select new Cell((HostKind)row[0], (Ending)row[1], (Registration)row[2], store);
}
