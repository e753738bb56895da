using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Node.Frame.Stages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Lifecycle;

/// <summary>Compares the tables of the page on stages with a running node.</summary>
[Row("G52")]
public sealed partial class LifecyclePageTests
{
    private static readonly string Page = SourceTree.Read("docs/internals/lifecycle.md");

    [Fact]
    public async Task A_node_starts_in_the_stages_of_the_page()
    {
        await using var node = await StartAsync();

        var stages = node.Status().StartStages;

        Assert.Equal(RowsOf("The start").Select(row => row.Stage), stages.Select(s => s.Stage));
        Assert.All(stages, stage => Assert.True(stage.Duration > TimeSpan.Zero, stage.Stage));
    }

    [Fact]
    public async Task A_node_stops_in_the_stages_and_with_the_limits_of_the_page()
    {
        var node = await StartAsync();
        var (lifecycle, plan) = (node.Lifecycle, node.Lifecycle.Plan);
        List<string> seen = [];
        foreach (var stage in Enum.GetValues<StopStage>())
        {
            lifecycle.OnStop(stage, () => seen.Add(lifecycle.StopStageName));
        }

        await node.DisposeAsync();

        TimeSpan[] limits =
        [
            plan.Responders + plan.Replies, plan.Flush, plan.TopicActors, plan.Evacuation,
            plan.Deadline, plan.Deadline,
        ];
        var texts = limits.Select(
            limit => string.Create(CultureInfo.InvariantCulture, $"{limit.TotalSeconds} s"));
        Assert.Equal(RowsOf("The stop"), seen.Zip([.. texts, "They have ended", "It is done"]));
    }

    /// <summary>The order follows from the list of parts, where a move would go unnoticed.
    /// </summary>
    [Theory]
    [InlineData(nameof(StopStage.Evacuation), "Evacuation GroupsFeature")]
    [InlineData(nameof(StopStage.Goodbye), "NodeActors GroupsFeature NodeFrame")]
    [InlineData(nameof(StopStage.Actors), "NodeActors GroupsFeature NodeLifecycle NodeSystem")]
    [InlineData(nameof(StopStage.Close), "GroupsFeature NodeLifecycle PeerSteps ResourceSteps")]
    public async Task The_steps_that_depend_on_each_other_stop_in_order(string stage, string parts)
    {
        await using var node = await StartAsync();

        // NodeLifecycle stands for a step without a wait, which that class wraps.
        var owners =
            from step in StopsOf(node.Lifecycle).Reverse()
            where step.Stage == Enum.Parse<StopStage>(stage)
            let type = step.Run.Method.DeclaringType!
            select (type.DeclaringType ?? type).Name;

        Assert.Equal(parts, string.Join(' ', owners));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_stops")]
    private static extern ref ImmutableList<(StopStage Stage, Func<NodeStop, Task> Run)> StopsOf(
        NodeLifecycle lifecycle);

    private static Task<GossipNode> StartAsync() => GossipNode.StartAsync(
        new() { Listen = null, AllowInMemory = true },
        NullLoggerFactory.Instance, TimeProvider.System);

    private static IEnumerable<(string Stage, string Last)> RowsOf(string heading)
    {
        var section = Page.Split("\n## ")
            .Single(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));
        return Row().Matches(section).Select(row => (row.Groups[1].Value, row.Groups[2].Value));
    }

    [GeneratedRegex(@"^\| `([\w-]+)` .*\| ([^|]+) \|$", RegexOptions.Multiline)]
    private static partial Regex Row();
}
