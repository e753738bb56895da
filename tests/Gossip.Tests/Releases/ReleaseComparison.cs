using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Releases;

/// <summary>Compares what the current build reads with what a release read back.</summary>
internal static class ReleaseComparison
{
    private const string Actor = "actor ";
    private const string Entity = "entity ";

    private static readonly string[] ReadLater =
        [Actor, Entity, ReleaseOrders.Prefix, ReleaseOutbox.Prefix];

    /// <summary>Compares the whole report, then publishes to each topic and restarts.</summary>
    /// <param name="fixture">The store to open.</param>
    /// <param name="report">What the release read back.</param>
    /// <param name="operate">What an operator has to do after the actors are attached.</param>
    public static async Task RunAsync(
        ReleaseFixture fixture, string[] report, Func<ReleaseNode, Task>? operate = null)
    {
        var entities = LinesOf(report, Entity);
        List<string> actors;
        Dictionary<TopicName, string[]> entries = [];
        await using (var release = await fixture.StartAsync())
        {
            await EqualAsync(
                [.. report.Where(line => !ReadLater.Any(prefix => Has(line, prefix)))],
                () => ReleaseReport.OfStoreAsync(release));
            await ExpectTombstonesAsync(release, report);
            await release.AttachActorsAsync();
            await (operate?.Invoke(release) ?? Task.CompletedTask);
            await ActorsEqualAsync(LinesOf(report, Actor), release);
            Assert.Equal(entities, await ReleaseReport.OfEntitiesAsync(release));
            await ContinueMessagingAsync(release.Node, fixture, report);

            var topics = (await release.Node.TopicsAsync(default))
                .Select(topic => topic.Name).Where(name => name != SystemTopic.Trust).ToArray();
            var receipts = await Task.WhenAll(topics.Select(topic => release.Node.PublishAsync(
                topic, [new Payload("after the upgrade"u8.ToArray())], default)));
            await CaughtUpAsync(release, topics.Zip(receipts, (t, r) => (t, r[0].Position)));
            actors = ReleaseReport.OfActors(release);
            foreach (var topic in topics)
            {
                entries[topic] = await DescribeAsync(release.Node, topic);
                Assert.Contains("    payload 'after the upgrade'", entries[topic]);
            }
        }

        await using var restarted = await fixture.StartAsync();
        foreach (var (topic, before) in entries)
        {
            // Entities may have appended a checkpoint since.
            Assert.Equal(before, (await DescribeAsync(restarted.Node, topic)).Take(before.Length));
        }

        await restarted.AttachActorsAsync();
        await ActorsEqualAsync(actors, restarted);
        Assert.Equal(entities, await ReleaseReport.OfEntitiesAsync(restarted));

        // An actor publishes once for each entry, also when it replays that entry.
        Assert.Distinct((await ReleaseReport.EntriesAsync(restarted.Node, ReleaseNode.Echoes))
            .Select(echo => Encoding.UTF8.GetString(echo.Payloads[0].Data.Span).Split(':')[0]));
    }

    /// <summary>Waits until the actors are as the lines of a report describe them.</summary>
    public static Task ActorsEqualAsync(IReadOnlyList<string> expected, ReleaseNode release) =>
        EqualAsync(expected, () => Task.FromResult(ReleaseReport.OfActors(release)));

    public static string[] LinesOf(string[] report, string prefix) =>
        [.. report.Where(line => Has(line, prefix))];

    /// <summary>Checks groups, message ids, cursors and the outbox, if the release had them.
    /// </summary>
    private static async Task ContinueMessagingAsync(
        GossipNode node, ReleaseFixture fixture, string[] report)
    {
        if (LinesOf(report, ReleaseOutbox.Prefix) is not [var outbox])
        {
            return;
        }

        var groups = LinesOf(report, $"{ReleaseOrders.Prefix}group ");
        await EqualAsync(groups, () => Task.FromResult(ReleaseOrders.DescribeGroups(node)));
        Assert.Equal(
            LinesOf(report, ReleaseOrders.Prefix).Except(groups),
            await ReleaseOrders.ContinueAsync(node));
        Assert.Equal(outbox, await ReleaseOutbox.ContinueAsync(node, fixture.DataDirectory));
    }

    /// <summary>Checks that the migration made a tombstone of each erased entry.</summary>
    private static Task ExpectTombstonesAsync(ReleaseNode release, string[] report) =>
        release.Node.EntityTopicOf(ReleaseNode.News).ReadStoreAsync(async (store, topic) =>
        {
            var tombstones = new List<Entry>();
            foreach (var log in await store.ErasedLogsAsync(topic, default))
            {
                tombstones.AddRange(await store.ReadTombstonesAsync(
                    topic, log, new(1, Dot.SeqMax), 100, int.MaxValue, default));
            }

            Assert.Equal(
                report.Where(line => line.Contains("erased=True", StringComparison.Ordinal))
                    .Select(line => line.Trim().Split(' ')[2]),
                tombstones.Where(entry => entry.IsErased).Select(entry => $"{entry.Id}"));
        });

    private static bool Has(string line, string prefix) =>
        line.StartsWith(prefix, StringComparison.Ordinal);

    /// <summary>Waits, because a node reports its status shortly after a change.</summary>
    private static Task EqualAsync(IReadOnlyList<string> expected, Func<Task<List<string>>> read)
    {
        List<string> actual = [];
        return Cluster.UntilAsync(
            async () => expected.SequenceEqual(actual = await read()),
            () => string.Join(
                '\n',
                [
                    "The report (-) differs from what was read (+):",
                    .. expected.Except(actual).Select(line => $"- {line}"),
                    .. actual.Except(expected).Select(line => $"+ {line}"),
                ]));
    }

    private static Task CaughtUpAsync(
        ReleaseNode release, IEnumerable<(TopicName Topic, long Position)> ends) =>
        Cluster.UntilAsync(
            () => Task.FromResult(release.Node.Actors()
                .Where(actor => actor.Topic.IsPublic)
                .All(actor => ends.Contains((actor.Topic, actor.Position)))),
            () => string.Join("; ", release.Node.Actors()));

    private static async Task<string[]> DescribeAsync(GossipNode node, TopicName topic) =>
        [.. (await ReleaseReport.EntriesAsync(node, topic)).SelectMany(ReleaseReport.Describe)];
}
