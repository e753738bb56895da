using System.Text;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using static Gossip.Tests.Releases.ReleaseNode;

namespace Gossip.Tests.Releases;

/// <summary>Fills a store with everything that the release can keep.</summary>
internal static class Scenario
{
    /// <summary>Retention must remove at least the entries of a log below this.</summary>
    private const int Floor = 1024;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    public static async Task WriteAsync(GossipOptions options)
    {
        var eager = options.Retention with { Grace = TimeSpan.Zero, SweepInterval = Tick };
        var trimming = eager with { TopicBytesMax = 1000 };
        await using (var release = await StartAsync(options with
        {
            Listen = "127.0.0.1:0",
            Topics = [News, Numbers, Echoes],
        }))
        {
            await WriteNewsAsync(release);
            await WritePlansAsync(release.Node);
            await RunActorsAsync(release);

            // A quota also deletes from small topics.
            var others = (await release.Node.TopicsAsync(default)).Where(t => t.Name != Numbers);
            trimming = trimming with
            {
                Protected = [.. others.Select(topic => new TopicRef(topic.Id, topic.Name))],
            };
        }

        await TrimNumbersAsync(options with { Retention = trimming });

        await WriteLedgerAsync(options, eager with { EntitySettle = Tick });

        // These entries come after the actors' snapshots.
        await using var last = await StartAsync(options);
        await PublishAsync(last.Node, Numbers, "after the snapshot");
        await PublishAsync(last.Node, News, "after the snapshot");
    }

    public static Task UntilAsync(string what, Func<bool> condition) =>
        UntilAsync(what, () => Task.FromResult(condition()));

    private static async Task WriteNewsAsync(ReleaseNode release)
    {
        var node = release.Node;
        await PublishAsync(node, News, "hello");
        await release.PublishKeyedAsync();
        await node.PublishAsync(
            News,
            [
                new("{}"u8.ToArray(), [new("content-type", "application/json"), new("to", "Zoë")]),
                new(new byte[] { 0, 1, 254, 255 }),
            ],
            default);
        await PublishAsync(node, News, "poison");
        await PublishAsync(node, News, string.Concat(Enumerable.Repeat("large ", 30_000)));
        foreach (var secret in new[] { "secret", new string('s', 150_000) })
        {
            await node.EraseAsync((await PublishAsync(node, News, secret)).Entry, default);
        }

        await (await node.SubscribeAsync(News, "mailer", default)).AcknowledgeAsync(3, default);
        await node.SubscribeAsync(News, "new reader", default);
    }

    /// <summary>A private topic, whose members rotate a key, and are revoked and blocked.</summary>
    private static async Task WritePlansAsync(GossipNode node)
    {
        var policies = node.Policies;
        var plans = await policies.CreateAsync("plans", new(), default);
        await PublishAsync(node, plans.Name, "the plan");
        await VisitAsync(node, plans, new() { EntriesMax = 100 }, async guest =>
        {
            await policies.AppointAsync(plans.Name, guest.Node.Did, PolicyRole.Delegate, default);
            await UntilAsync(
                "the guest is a delegate",
                async () => await guest.FindAsync("plans") is { Policy.MayGovern: true });
            await guest.Node.RotateKeyAsync(default);

            // The rotation ends the guest's logs in both topics, and its policy log.
            await UntilAsync(
                "the rotation has arrived",
                async () => (await node.ClosedLogsAsync(default)).Length == 3);
        });
        var revoked = await VisitAsync(node, plans, new(), _ => Task.CompletedTask);
        await policies.RevokeAsync(plans.Name, revoked, default);
        await policies.SetTermsAsync(plans.Name, new() { Keep = TimeSpan.FromDays(30) }, default);
        await node.AttestAsync(revoked, 0.25, "met once", default);
        await node.BlockAsync(revoked, "left the company", default);
        await PublishAsync(node, News, "the guests have left");
    }

    /// <summary>The guest does not listen, so the fixture has no address to dial.</summary>
    private static async Task<Did> VisitAsync(
        GossipNode node, TopicRef plans, TopicInvitation invitation, Func<ReleaseNode, Task> then)
    {
        var directory = Directory.CreateTempSubdirectory("gossip-guest-");
        try
        {
            await using var guest = await StartAsync(Options(directory.FullName) with
            {
                Bootstrap = [node.Address!],
                Topics = [News, plans],
            });
            var did = guest.Node.Did;
            await node.Policies.InviteAsync(plans.Name, did, invitation, default);
            await UntilAsync(
                "the guest may write",
                async () => await guest.FindAsync("plans") is { Policy.MayWrite: true });
            foreach (var topic in new[] { News, plans.Name })
            {
                await guest.Node.PublishAsync(
                    topic, [new("from a guest"u8.ToArray())],
                    new PublishOptions { Acks = Acks.Peers(1) }, default);
            }

            await then(guest);
            return did;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static async Task RunActorsAsync(ReleaseNode release)
    {
        var node = release.Node;
        await release.AttachActorsAsync();
        foreach (var name in new[] { "careful", "picky" })
        {
            await UntilAsync(
                $"{name} is parked", () => release.StatusOf(name).State == TopicActorState.Parked);
            await node.ResumeActorAsync(News, name, skip: true, default);
        }

        for (var number = 1; number <= Floor + 5; number++)
        {
            await PublishAsync(node, Numbers, $"{number}");
        }

        await UntilAsync("the actors have caught up", () => HaveCaughtUp(node));
        await (await node.SubscribeAsync(Numbers, "counter", default))
            .AcknowledgeAsync(Floor + 1, default);
        node.System.ActorSelection("/user/gossip/topics/news/picky").Tell(new Bonus(7));
        await UntilAsync(
            "the event is stored", () => release.StateOf("picky")!.Contains("Bonus = 7"));
    }

    /// <summary>Afterward, only its snapshot has the state of the actor "sum".</summary>
    private static async Task TrimNumbersAsync(GossipOptions options)
    {
        await using var release = await StartAsync(options);
        await release.AttachActorsAsync();
        await UntilAsync("numbers is trimmed", () => IsTrimmedAsync(release, "numbers"));
        await UntilAsync("the actors have caught up", () => HaveCaughtUp(release.Node));
    }

    /// <summary>Entities whose first events survive only in a checkpoint.</summary>
    private static async Task WriteLedgerAsync(GossipOptions options, GossipRetentionOptions eager)
    {
        TopicName ledger;
        await using (var release = await StartAsync(options with { Retention = eager }))
        {
            var node = release.Node;
            ledger = (await node.Policies.CreateAsync("ledger", new() { KeepBytes = 1 }, default))
                .Name;
            var texts = await node.AttachEntitiesAsync(ledger, new KeyValue(), default);
            var counters = await node.AttachEntitiesAsync(ledger, new KeyCounter(), default);
            await texts.AskAsync<object>("colour", new KeyValueCommand.Put("blue"), default);
            while ((await release.FindAsync("ledger"))!.Position < Floor)
            {
                await counters.AskAsync<object>("visits", 1L, default);
            }

            await UntilAsync("ledger is trimmed", async () =>
            {
                await counters.AskAsync<object>("visits", 1L, default);
                return await IsTrimmedAsync(release, "ledger");
            });
        }

        // These events come after the last checkpoint.
        await using var later = await StartAsync(options);
        await (await later.Node.AttachEntitiesAsync(ledger, new KeyValue(), default))
            .AskAsync<object>("size", new KeyValueCommand.Put("large"), default);
        await (await later.Node.AttachEntitiesAsync(ledger, new KeyCounter(), default))
            .AskAsync<object>("visits", 10_000L, default);
    }

    private static bool HaveCaughtUp(GossipNode node) =>
        node.Actors().All(actor => actor is { State: TopicActorState.Running, Lag: 0 });

    private static async Task<bool> IsTrimmedAsync(ReleaseNode release, string label) =>
        (await release.FindAsync(label))!.Rows.Any(row => row.Holdings.Floor >= Floor);

    private static Task<ReleaseNode> StartAsync(GossipOptions options) =>
        ReleaseNode.StartAsync(options, TimeProvider.System);

    private static Task<Receipt> PublishAsync(GossipNode node, TopicName topic, string text) =>
        node.PublishAsync(topic, new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(text)), default);

    private static async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        for (var tries = 0; !await condition(); tries++)
        {
            if (tries == 300)
            {
                throw new TimeoutException($"Timed out while waiting until {what}.");
            }

            await Task.Delay(Tick, TimeProvider.System);
        }
    }
}
