using Gossip.Simulation.Scenarios;

namespace Gossip.Tests.Scenarios;

/// <summary>What an idle site costs its hub, in the simulator.</summary>
[Slow]
public sealed class FleetCostTests
{
    [Fact]
    public void The_work_and_traffic_for_each_site_do_not_grow_with_their_number()
    {
        var few = Scenario.All["fleet"].Run(22, 1);
        var many = Scenario.All["fleet"].Run(82, 1);

        Assert.Null(few.Failure ?? many.Failure);
        Assert.InRange(many.Figures["idle_work_mean"], 1, few.Figures["idle_work_mean"]);
        Assert.InRange(many.Figures["idle_bytes_mean"], 1, few.Figures["idle_bytes_mean"]);
    }
}
