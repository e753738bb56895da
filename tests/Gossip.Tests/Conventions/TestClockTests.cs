using System.Text.RegularExpressions;

namespace Gossip.Tests;

/// <summary>Keeps tests from defining further clocks.</summary>
public sealed partial class TestClockTests
{
    private const string SharedClock = "tests/Support/Gossip.Testing/ShiftedClock.cs";
    private const string SimulatedClock =
        "tests/Simulation/Gossip.NodeSimulation/Engine/ProcessClock.cs";

    /// <summary>Each of these files has one clock of its own. Do not add to this list.</summary>
    private static readonly string[] WithOwnClock =
    [
        "tests/Gossip.Host.Tests/Api/ManualTimestamps.cs",
        "tests/Gossip.Host.Tests/Api/RevokedTokenTests.cs",
        "tests/Gossip.Host.Tests/Configuration/Keys/ActorRows.cs",
        "tests/Gossip.Host.Tests/Configuration/Keys/Bench.cs",
        "tests/Gossip.Host.Tests/Cursors/FailoverCommandTests.cs",
        "tests/Gossip.Host.Tests/Dashboard/StreamTests.cs",
        "tests/Gossip.Host.Tests/Node/StopBudgetTests.cs",
        "tests/Gossip.Host.Tests/Upgrade/BootstrapCheckTests.cs",
        "tests/Gossip.Mqtt.Tests/Nodes/LimitTests.cs",
        "tests/Gossip.Mqtt.Tests/Rules/RecordQuotaTests.cs",
        "tests/Support/Gossip.Testing/Nodes/StallClock.cs",
        "tests/Support/Gossip.Testing/Releases/ReleaseClock.cs",
        "tests/Gossip.Tests/Api/Adapters/OutboxPostgresTests.cs",
        "tests/Gossip.Tests/Api/Adapters/OutboxTests.cs",
        "tests/Gossip.Tests/TestKit/TopicActorTesterTests.cs",
        "tests/Gossip.Tests/Api/BacklogSuite.cs",
        "tests/Gossip.Tests/Api/LongBacklogTests.cs",
        "tests/Gossip.Tests/Scenarios/Nodes/HeldPushTests.cs",
        "tests/Gossip.Tests/Scenarios/Nodes/ManyTopicsTests.cs",
        "tests/Gossip.Tests/Scenarios/Nodes/MemberExpiryTests.cs",
        "tests/Gossip.Tests/Network/Remoting/AssociationTests.cs",
        "tests/Gossip.Tests/Node/Actors/ProbedTime.cs",
        "tests/Gossip.Tests/Node/PeerProblemsTests.cs",
        "tests/Gossip.Tests/Node/SharedLookTests.cs",
        "tests/Gossip.Tests/Network/Transport/PeerDeadlineTests.cs",
        "tests/Gossip.Tests/Network/Transport/StaggeredConnectTests.cs",
    ];

    [Fact]
    public void New_tests_use_FakeTimeProvider_or_the_shared_clock()
    {
        var defining = SourceTree.CSharp
            .Where(file => file.StartsWith("tests/", StringComparison.Ordinal))
            .SelectMany(file => ClockDefinition().Matches(SourceTree.Read(file)).Select(_ => file))
            .ToList();

        foreach (var file in WithOwnClock.Append(SharedClock).Append(SimulatedClock))
        {
            Assert.True(defining.Remove(file), $"{file} has no clock. Remove it from the list.");
        }

        Assert.True(
            defining.Count == 0,
            $"Use FakeTimeProvider or {nameof(ShiftedClock)} in:\n{string.Join('\n', defining)}");
    }

    [GeneratedRegex(@"\bclass \w+(\([^{;]*\))?\s*:\s*(System\.)?TimeProvider\b")]
    private static partial Regex ClockDefinition();
}
