using System.Text.RegularExpressions;

namespace Gossip.Tests;

/// <summary>Keeps tests from defining further clocks.</summary>
public sealed partial class TestClockTests
{
    private const string SharedClock = "tests/Gossip.Testing/ShiftedClock.cs";
    private const string SimulatedClock = "tests/Gossip.NodeSimulation/Engine/ProcessClock.cs";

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
        "tests/Gossip.Testing/Nodes/StallClock.cs",
        "tests/Gossip.Testing/Releases/ReleaseClock.cs",
        "tests/Gossip.Tests/Adapters/OutboxPostgresTests.cs",
        "tests/Gossip.Tests/Adapters/OutboxTests.cs",
        "tests/Gossip.Tests/Kit/TopicActorTesterTests.cs",
        "tests/Gossip.Tests/Library/BacklogSuite.cs",
        "tests/Gossip.Tests/Library/LongBacklogTests.cs",
        "tests/Gossip.Tests/Nodes/HeldPushTests.cs",
        "tests/Gossip.Tests/Nodes/ManyTopicsTests.cs",
        "tests/Gossip.Tests/Nodes/MemberExpiryTests.cs",
        "tests/Gossip.Tests/Remoting/AssociationTests.cs",
        "tests/Gossip.Tests/Runtime/Actors/ProbedTime.cs",
        "tests/Gossip.Tests/Runtime/PeerProblemsTests.cs",
        "tests/Gossip.Tests/Runtime/SharedLookTests.cs",
        "tests/Gossip.Tests/Transport/PeerDeadlineTests.cs",
        "tests/Gossip.Tests/Transport/StaggeredConnectTests.cs",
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
