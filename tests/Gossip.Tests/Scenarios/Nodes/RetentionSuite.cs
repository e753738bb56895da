using System.Collections.Concurrent;
using System.Reflection;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Diagnosis;

namespace Gossip.Tests.Nodes;

/// <summary>Does a node keep to its quota, while whoever wants to keep everything can?</summary>
[Trait("Row", "D12")]
public abstract class RetentionSuite
{
    private const int Entries = 2100;
    private const int Kept = Entries - 2047;
    private static readonly CancellationToken Go = CancellationToken.None;

    private protected abstract Cluster NewCluster(Func<string, TimeProvider> time);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_oldest_goes_and_whoever_comes_later_gets_it_late_from_an_archive(
        bool hasOwnStore)
    {
        var clock = new ShiftedClock();
        await using var cluster =
            NewCluster(name => name == "author" ? clock : TimeProvider.System);
        var store = hasOwnStore ? DispatchProxy.Create<IEntryStore, FaultyStore>() : null;
        var author = await cluster.StartAsync(
            "author", o => hasOwnStore ? Bounded(o) : Hourly(o), store);
        var archive = await cluster.StartAsync("archive", Everything, author);
        var given = new ConcurrentQueue<string>();
        var scribe = await AttachAsync(author, given);
        for (var i = 1; i <= Entries; i++)
        {
            if (i % 1024 == 0)
            {
                // From the next entry on, all before it may go.
                await Cluster.UntilAsync(
                    () => Task.FromResult(given.Count == i - 1), () => $"{given.Count} given");
            }

            if (i == 2048)
            {
                await ConvergeAsync(i - 1, archive);
                clock.Skip(TimeSpan.FromMinutes(40));
            }

            await Cluster.PublishAsync(author, $"{i}");
        }

        clock.Skip(TimeSpan.FromMinutes(40));
        await Cluster.UntilAsync(
            async () => await FloorAsync(author) == 2048,
            () => "the author keeps more than its quota");

        // Replicated entities would lose their past there.
        Assert.True(await author.EntityTopicOf(Cluster.Topic).HasForgottenAsync(Go));
        Assert.False(await archive.EntityTopicOf(Cluster.Topic).HasForgottenAsync(Go));

        // A topic actor has saved its state before, and can begin anew.
        var ended = scribe.WatchAsync(Go);
        scribe.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        Assert.True(await ended);
        scribe = await AttachAsync(author, given);
        Assert.Equal(
            string.Join(',', Enumerable.Range(1, Entries)),
            await scribe.Ask<string>("?", TimeSpan.FromSeconds(20)));

        // A new one begins with what is left, and is told so.
        var missed = new ConcurrentQueue<MissedEntries?>();
        await author.AttachAsync(Cluster.Topic, "newcomer", () => new Newcomer(missed), Go);
        await Cluster.UntilAsync(
            () => Task.FromResult(missed.Count == Kept), () => $"{missed.Count} given");
        Assert.Equal(
            [new(2047, 2048), .. Enumerable.Repeat<MissedEntries?>(null, Kept - 1)], missed);
        await ConvergeAsync(Entries, archive);
        await cluster.StopAsync(archive);

        // Nobody serves the beginning: a newcomer goes on without it.
        var late = await cluster.StartAsync("late", null, author);
        await ConvergeAsync(Kept, late);
        var lost = Assert.Single((await Cluster.StatusAsync(late)).Lost);
        Assert.Equal(IntervalSet.UpTo(2047), lost.Slots);
        await Cluster.PublishAsync(late, "after");
        await ConvergeAsync(Kept + 1, late, author);

        archive = await cluster.StartAsync("archive", Everything, author, late);
        await ConvergeAsync(Entries + 1, late, archive);
        Assert.Empty((await Cluster.StatusAsync(late)).Lost);
        var delivered = await late.ReadAsync(Cluster.Topic, 0, 9999, Go);
        Assert.Equal(
            [
                .. Enumerable.Range(2048, Kept).Select(i => ($"{i}", false)),
                ("after", false),
                .. Enumerable.Range(1, 2047).Select(i => ($"{i}", true)),
            ],
            delivered.Select(d =>
                (System.Text.Encoding.UTF8.GetString(d.Payloads[0].Data.Span), d.IsLate)));
        Assert.Equal(2048, await FloorAsync(author));
        await RestAsync(author, archive, late);

        // Over a restart, too.
        await cluster.StopAsync(late);
        late = await cluster.StartAsync("late", null, author, archive);
        await ConvergeAsync(Entries + 1, late, archive);
        Assert.Equal(2047, (await late.ReadAsync(Cluster.Topic, 0, 9999, Go))
            .Count(d => d.IsLate));
    }

    private sealed class Newcomer(ConcurrentQueue<MissedEntries?> missed) : TopicActor
    {
        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            missed.Enqueue(entry.Missed);
            return Task.CompletedTask;
        }
    }

    private static Task<IActorRef> AttachAsync(GossipNode node, ConcurrentQueue<string> given) =>
        node.AttachAsync(Cluster.Topic, "scribe", () => new Scribe(given, hasState: true), Go);

    private static GossipOptions Bounded(GossipOptions options) => options with
    {
        Retention = new()
        {
            TopicBytesMax = 1,
            Grace = TimeSpan.Zero,
            SweepInterval = TimeSpan.FromMilliseconds(100),
        },
    };

    private static GossipOptions Hourly(GossipOptions options) => options with
    {
        Retention = Bounded(options).Retention with
        {
            TopicBytesMax = 0,
            Keep = TimeSpan.FromHours(1),
        },
    };

    private static GossipOptions Everything(GossipOptions options) => Bounded(options) with
    {
        Retention = Bounded(options).Retention with
        {
            Protected = [TopicRef.Public(Cluster.Topic)],
        },
    };

    private static async Task<long> FloorAsync(GossipNode node) =>
        (await Cluster.StatusAsync(node)).Rows.Max(r => r.Holdings.Floor);

    /// <summary>The first delivered so many payloads, and all show the same root.</summary>
    private static Task ConvergeAsync(int payloads, GossipNode first, params GossipNode[] others) =>
        Cluster.UntilAsync(
            async () =>
            {
                var status = await Cluster.StatusAsync(first);
                var roots = await Task.WhenAll(others.Select(Cluster.StatusAsync));
                return status.Statistics.Payloads == payloads
                    && status.Position >= payloads
                    && roots.All(r => r.Root == status.Root);
            },
            () => $"no {payloads} payloads under one root: "
                + Cluster.StatusAsync(first).Result.Statistics);

    /// <summary>Twenty rounds later nobody has asked anybody for anything again.</summary>
    private static async Task RestAsync(params GossipNode[] nodes)
    {
        var before = nodes.Select(n => n.Status().Counters["pulls-sent"]).ToArray();
        var rounds = nodes[0].Status().Counters["rounds-equal"];
        await Cluster.UntilAsync(
            () => Task.FromResult(nodes[0].Status().Counters["rounds-equal"] >= rounds + 20),
            () => "rounds do not end equal");
        Assert.Equal(before, nodes.Select(n => n.Status().Counters["pulls-sent"]));
    }
}
