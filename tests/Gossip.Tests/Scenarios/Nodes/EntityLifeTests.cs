using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Simulation.Scenarios;

namespace Gossip.Tests.Nodes;

/// <summary>Checkpoints, side effects and reading one's writes, on whole nodes.</summary>
[Row("G16")]
[Slow]
public sealed class EntityLifeTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Retention_removes_only_what_a_checkpoint_contains()
    {
        using var warnings = new LoggedWarnings();
        await using var nodes = new Cluster(new()) { Tune = Patient, Logs = warnings };
        var owner = await nodes.StartAsync("owner", Sweeping(settle: TimeSpan.FromDays(1)));
        var topic = await owner.Policies.CreateAsync("notes", new() { KeepBytes = 1 }, default);
        var plain = await owner.Policies.CreateAsync("plain", new() { KeepBytes = 1 }, default);
        await WriteAsync(await AttachAsync(owner, topic), "a");

        // Held also while the class does not run: a topic that is filled later is trimmed.
        await nodes.StopAsync(owner);
        owner = await nodes.StartAsync("owner", Sweeping(Moment));
        await FillAsync(owner, topic);
        await FillAsync(owner, plain);
        await TrimmedAsync(owner, plain);
        Assert.False(await owner.EntityTopicOf(topic.Name).HasForgottenAsync(default));
        await Cluster.UntilAsync(
            () => Task.FromResult(warnings.With("entities/Notebook").Length == 1),
            () => "the hold is not reported once");

        // What was trimmed there had no events, so a class can still start, and says so at once.
        await WriteAsync(await AttachAsync(owner, plain), "a");
        await Cluster.UntilAsync(
            async () => await owner.CheckpointsAsync(plain.Name, default) is [_], () => "none");

        await AttachAsync(owner, topic);
        await TrimmedAsync(owner, topic);
        await nodes.StopAsync(owner);
        Array.ForEach(Directory.GetFiles(nodes.DirectoryOf("owner"), "entities-*"), File.Delete);
        owner = await nodes.StartAsync("owner", Sweeping(Moment));
        var written = await WriteAsync(await AttachAsync(owner, topic), "b");
        Assert.Equal("ab", ((Notes)written.Value).Order);

        var part = (await owner.ReadAsync(topic.Name, 0, 100, default))[^2].Entry;
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => owner.EraseAsync(part.Id, default));
        Assert.Equal("erase-refused", refusal.Code);

        var late = await nodes.StartAsync("late", o => o with { Topics = [topic] }, owner);
        await owner.Policies.InviteAsync(topic.Name, late.Did, new(), default);
        await Cluster.UntilAsync(
            () => Task.FromResult(late.EntityTopicOf(topic.Name).Policy?.MayWrite is true),
            () => "no member");
        written = await WriteAsync(await AttachAsync(late, topic), "c", written.Position);
        Assert.Equal("abc", ((Notes)written.Value).Order);
    }

    [Fact]
    public async Task A_missing_checkpoint_is_not_blamed_on_a_fork_while_it_may_still_arrive()
    {
        var network = new MemoryNetwork();
        await using var nodes = NewCluster(network);
        var owner = await nodes.StartAsync("owner", Sweeping(Moment));
        var topic = await owner.Policies.CreateAsync("notes", new() { KeepBytes = 1 }, default);
        await FillAsync(owner, topic);

        // The owner runs no entities, so it deletes single entries. Only the floor of a whole
        // segment tells entities that events may be missing.
        await Cluster.UntilAsync(
            async () => (await owner.TopicsAsync()).SelectMany(status => status.Rows)
                .Any(row => row.Holdings.Floor == Header.FullClockEvery),
            () => $"{topic.Name} is not trimmed to its last entry");
        var shop = await nodes.StartAsync("shop", Waiting, owner);
        await owner.Policies.InviteAsync(topic.Name, shop.Did, new(), default);
        Assert.True(await shop.WaitForCatchUpAsync($"{topic}").WaitAsync(Deadline));
        await FailsWithAsync(await AttachAsync(shop, topic), "a fork or a revocation");

        await nodes.StopAsync(shop);
        network.Cut("shop", "owner");
        shop = await nodes.StartAsync("shop", Waiting, owner);

        await FailsWithAsync(await AttachAsync(shop, topic), "still catching up");

        static GossipOptions Waiting(GossipOptions o) =>
            o with { Times = o.Times with { CatchUpTimeout = TimeSpan.FromHours(1) } };

        static Task FailsWithAsync(IReplicatedEntities<Notebook> notes, string text) =>
            Cluster.UntilAsync(
                async () => await Record.ExceptionAsync(() => notes.InspectAsync("17", default))
                    is GossipException { Code: "entity-incomplete" } e && e.Message.Contains(text),
                () => $"the error does not say: {text}");
    }

    [Fact]
    public async Task A_command_waits_for_the_write_that_it_names()
    {
        var network = new MemoryNetwork();
        await using var nodes = NewCluster(network);
        network.Cut("ann", "ben");
        var ann = await nodes.StartAsync("ann", null);
        var bens = await AttachAsync(await nodes.StartAsync("ben", null, ann), Cluster.Topic);
        var written = await WriteAsync(await AttachAsync(ann, Cluster.Topic), "a");

        var waiting = WriteAsync(bens, "b", written.Position);
        Assert.Equal(0, (await bens.InspectAsync("17", default)).Changes);
        network.Heal("ann", "ben");
        Assert.Equal("ab", ((Notes)(await waiting).Value).Order);
    }

    [Fact]
    public async Task An_effect_that_keeps_failing_degrades_the_node_until_it_is_skipped()
    {
        var clock = new StallClock();
        await using var nodes = new Cluster(null) { Tune = Patient, Time = _ => clock };
        var mailing = new Mailing { Failing = "a" };
        var node = await nodes.StartAsync("ann", null);
        await WriteAsync(await AttachAsync(node, Cluster.Topic, mailing), "a");
        await mailing.NextAsync();
        await clock.UntilStuckAsync(node, "OnStoredAsync");

        await mailing.NextAsync();
        await mailing.NextAsync();

        Assert.Contains("OnStoredAsync", node.ConsumerFault());
        var name = Assert.Single(await node.AllSubscriptionsAsync()).Name;
        var effects = await node.SubscribeAsync(Cluster.Topic, name);
        await effects.ResetAsync(node.NewestOf(Cluster.Topic));
        await clock.UntilHealthyAsync(node);
    }

    [Fact]
    public async Task Entries_without_effects_do_not_count_as_the_lag_of_the_effects()
    {
        await using var nodes = NewCluster();
        var mailing = new Mailing { Failing = "b" };
        var ann = await nodes.StartAsync("ann", null);
        var ben = await nodes.StartAsync("ben", null, ann);
        var written = await WriteAsync(await AttachAsync(ann, Cluster.Topic, new Mailing()), "a");

        await WriteAsync(await AttachAsync(ben, Cluster.Topic, mailing), "b", written.Position);
        await mailing.NextAsync();

        var effects = Assert.Single(await ben.AllSubscriptionsAsync());
        Assert.Equal((1, 1), (effects.Lag, effects.Backlog!.Messages));
    }

    [Fact]
    public async Task An_effect_is_repeated_until_it_is_done_and_only_where_it_was_stored()
    {
        await using var nodes = NewCluster();
        var (anns, bens) = (new Mailing { Failing = "b" }, new Mailing());
        var ann = await nodes.StartAsync("ann", null);
        var notes = await AttachAsync(ann, Cluster.Topic, anns);
        await WriteAsync(notes, "a");
        var written = await WriteAsync(notes, "b");
        var (done, failed) = (await anns.NextAsync(), await anns.NextAsync());
        Assert.Equal(("ab", failed.Key), (failed.State.Order, (await anns.NextAsync()).Key));
        Assert.NotEqual(done.Key, failed.Key);

        await nodes.KillAsync(ann);
        Array.ForEach(Directory.GetFiles(nodes.DirectoryOf("ann"), "entities-*"), File.Delete);
        ann = await nodes.StartAsync("ann", null);
        await AttachAsync(ann, Cluster.Topic, anns = new());
        Assert.Equal(failed.Key, (await anns.NextAsync()).Key);

        // Alone, Ben takes a command that Ann took too.
        var ben = await nodes.StartAsync("ben", null);
        await WriteAsync(await AttachAsync(ben, Cluster.Topic, bens), "a");
        Assert.Equal(done.Key, (await bens.NextAsync()).Key);

        var cleo = await nodes.StartAsync("cleo", null, ann);
        await WriteAsync(await AttachAsync(cleo, Cluster.Topic, bens), "c", written.Position);
        Assert.Equal("c", (await bens.NextAsync()).Event.Word);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_effect_that_is_due_outlasts_a_rotation_of_the_key(bool isRestored)
    {
        await using var nodes = new Cluster(null) { Tune = Patient };
        var (before, after) = (new Mailing { Failing = "a" }, new Mailing());
        var node = await nodes.StartAsync("ann", null);
        await WriteAsync(await AttachAsync(node, Cluster.Topic, before), "a");
        var due = await before.NextAsync();
        if (isRestored)
        {
            var (data, backup) = (nodes.DirectoryOf("ann"), nodes.DirectoryOf("backup.zip"));
            await nodes.StopAsync(node);
            GossipBackup.Write(data, backup, null, default);
            Directory.Delete(data, recursive: true);
            GossipBackup.Restore(backup, data, null, default);
            node = await nodes.StartAsync("ann", null);
        }

        await node.RotateKeyAsync(default);
        await nodes.StopAsync(node);
        await AttachAsync(await nodes.StartAsync("ann", null), Cluster.Topic, after);
        Assert.Equal(due.Key, (await after.NextAsync()).Key);
    }

    [Fact]
    public async Task A_member_stops_at_its_quota_and_one_that_is_named_writes_checkpoints()
    {
        await using var nodes = NewCluster();
        var owner = await nodes.StartAsync("owner", null);
        var topic = await owner.Policies.CreateAsync("notes", new() { KeepBytes = 1 }, default);
        var member = await nodes.StartAsync("member", o => o with
        {
            Topics = [topic],
            Retention = new() { TopicBytesMax = 1000, SweepInterval = Moment },
        }, owner);
        await owner.Policies.InviteAsync(topic.Name, member.Did, new(), default);
        var (owners, members) = (await AttachAsync(owner, topic), await AttachAsync(member, topic));
        await WriteAsync(owners, "a");
        await FillAsync(owner, topic);
        await Cluster.UntilAsync(
            () => Task.FromResult(
                member.EntityTopicOf(topic.Name).Policy!.IsOverQuota
                && owner.EntityTopicOf(topic.Name).IsCutOff),
            () => "it is still replicated");
        var refusal = await Assert.ThrowsAsync<GossipException>(() => WriteAsync(members, "b"));
        Assert.Matches("entity-incomplete .*Raise the quota", $"{refusal.Code} {refusal.Message}");

        // The owner, whose events settle for a week, writes none.
        await nodes.StopAsync(member);
        await owner.Policies.InviteAsync(
            topic.Name, member.Did, new() { Checkpoints = true }, default);
        Assert.False(owner.EntityTopicOf(topic.Name).Policy!.IsCheckpointer);
        refusal = await Assert.ThrowsAsync<GossipException>(() => owner.Policies.InviteAsync(
            topic.Name, owner.Did, new() { Checkpoints = true }, default));
        Assert.Matches("Revoke it first", refusal.Message);
        member = await nodes.StartAsync("member", Sweeping(Moment), owner);
        members = await AttachAsync(member, topic);
        await TrimmedAsync(member, topic);
        var written = await WriteAsync(members, "b");
        Assert.Equal("abc", ((Notes)(await WriteAsync(owners, "c", written.Position)).Value).Order);
    }

    [Fact]
    public async Task A_node_that_waits_for_peers_decides_on_what_they_have()
    {
        var network = new MemoryNetwork();
        await using var nodes = NewCluster(network);
        network.Cut("ann", "ben");
        var ann = await nodes.StartAsync("ann", null);
        var ben = await nodes.StartAsync(
            "ben", o => o with { Entities = new() { WaitForPeers = true } }, ann);
        var bens = await AttachAsync(ben, Cluster.Topic);
        await using var watcher = bens.WatchAsync<Notes>("17", default).GetAsyncEnumerator();
        var (watching, waiting) = (watcher.MoveNextAsync().AsTask(), WriteAsync(bens, "b"));
        await bens.InspectAsync("17", default);
        var isReadEarly = bens.TryRead<Notes>("17", out _);
        await WriteAsync(await AttachAsync(ann, Cluster.Topic), "a");
        network.Heal("ann", "ben");
        Assert.True(await watching);
        Assert.Equal("ab", ((Notes)(await waiting).Value).Order);
        Assert.StartsWith("a", watcher.Current.Order, StringComparison.Ordinal);
        Assert.False(isReadEarly);
    }

    [Fact]
    public async Task The_owner_and_a_successor_hold_and_acknowledge_without_running_the_class()
    {
        var network = new MemoryNetwork();
        await using var nodes = new Cluster(network, onDisk: false) { Tune = Patient };
        var owner = await nodes.StartAsync("owner", Sweeping(Moment));
        var topic = await owner.Policies.CreateAsync("notes", new() { KeepBytes = 1 }, default);
        Array.ForEach(["owner", "member"], name => network.Cut(name, "heir"));
        var (member, heir) = (await JoinAsync("member"), await JoinAsync("heir"));
        await owner.Policies.AppointAsync(topic.Name, heir.Did, PolicyRole.Successor, default);
        await owner.Policies.InviteAsync(
            topic.Name, member.Did, new() { Checkpoints = true }, default);
        await Cluster.UntilAsync(
            () => Task.FromResult(member.EntityTopicOf(topic.Name).Policy!.MayWrite),
            () => "no member");
        await WriteAsync(await AttachAsync(member, topic), "a");
        await FillAsync(member, topic);

        await Cluster.UntilAsync(
            async () => await member.CheckpointsAsync(topic.Name, default)
                is [{ Missing: [var missing] }] && missing.Equals(heir.Did),
            () => "the owner has not acknowledged");
        Assert.False(await member.EntityTopicOf(topic.Name).HasForgottenAsync(default));

        network.Heal("owner", "heir");
        await TrimmedAsync(member, topic);
        Assert.False(await owner.EntityTopicOf(topic.Name).HasForgottenAsync(default));
        var hold = Assert.Single(await owner.SubscriptionsAsync(topic.Name, default));
        Assert.Equal("entities/Notebook", hold.Name);

        Task<GossipNode> JoinAsync(string name) =>
            nodes.StartAsync(name, o => Sweeping(Moment)(o) with { Topics = [topic] }, owner);
    }

    [Fact]
    public async Task The_owner_accepts_the_checkpoint_of_a_take_over_that_became_void()
    {
        var network = new MemoryNetwork();
        await using var nodes = new Cluster(network, onDisk: false) { Tune = Patient };
        var owner = await nodes.StartAsync("owner", Sweeping(Moment));
        var topic = await owner.Policies.CreateAsync("notes", new() { KeepBytes = 1 }, default);
        var heir = await JoinAsync("heir", owner);
        var member = await JoinAsync("member", owner, heir);
        await owner.Policies.AppointAsync(topic.Name, heir.Did, PolicyRole.Successor, default);
        await owner.Policies.InviteAsync(topic.Name, member.Did, new(), default);
        await Cluster.UntilAsync(
            () => Task.FromResult(
                new[] { heir, member }.All(
                    node => node.EntityTopicOf(topic.Name).Policy!.Members.Length == 2)),
            () => "the policy has not arrived");

        Array.ForEach(["heir", "member"], name => network.Cut("owner", name));
        await heir.Policies.TakeOverAsync(topic.Name, default);
        await heir.Policies.InviteAsync(
            topic.Name, heir.Did, new() { Checkpoints = true }, default);
        var (_, members) = (await AttachAsync(heir, topic), await AttachAsync(member, topic));
        await WriteAsync(members, "a");
        await FillAsync(member, topic);
        await TrimmedAsync(member, topic);
        await nodes.StopAsync(heir);

        await owner.Policies.RevokeAsync(topic.Name, heir.Did, default);
        network.Heal("owner", "member");
        await Cluster.UntilAsync(
            async () => await owner.CheckpointsAsync(topic.Name, default)
                is [{ State: CheckpointState.Offered }],
            () => "the member has offered nothing");
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => members.InspectAsync("17", default))
                is GossipException { Code: "entity-incomplete" },
            () => "the member uses a void checkpoint");

        Assert.Single(await owner.AcceptCheckpointsAsync(topic.Name, null, default));
        var written = await WriteAsync(await AttachAsync(owner, topic), "b");
        written = await WriteAsync(members, "c", written.Position);
        Assert.Equal("abc", ((Notes)written.Value).Order);

        Task<GossipNode> JoinAsync(string name, params GossipNode[] peers) =>
            nodes.StartAsync(name, o => Sweeping(Moment)(o) with { Topics = [topic] }, peers);
    }

    private static Cluster NewCluster(MemoryNetwork? network = null) =>
        new(network ?? new()) { Tune = Patient };

    private static GossipOptions Patient(string name, GossipOptions options) =>
        options with { Times = options.Times with { AcksTimeout = Deadline } };

    private static Func<GossipOptions, GossipOptions> Sweeping(TimeSpan settle) => o => o with
    {
        Retention = new() { Grace = TimeSpan.Zero, SweepInterval = Moment, EntitySettle = settle },
    };

    private static Task<IReplicatedEntities<Notebook>> AttachAsync(
        GossipNode node, TopicRef topic, Notebook? notebook = null) =>
        node.AttachEntitiesAsync(topic.Name, notebook ?? new(), default);

    private static Task<EntityReply> WriteAsync(
        IReplicatedEntities<Notebook> notes, string word, EventId? after = null) =>
        notes.AskAsync<EntityReply>(
            new("17", new Note(word)) { CommandId = word, WithPosition = true, After = after },
            default);

    private static async Task FillAsync(GossipNode node, TopicRef topic)
    {
        for (var i = 0; i < Header.FullClockEvery; i++)
        {
            await node.PublishAsync(topic.Name, new byte[1], default);
        }
    }

    private static Task TrimmedAsync(GossipNode node, TopicRef topic) => Cluster.UntilAsync(
        () => node.EntityTopicOf(topic.Name).HasForgottenAsync(default),
        () => $"{topic.Name} is not trimmed");

    private sealed class Mailing : Notebook
    {
        private readonly Channel<StoredEvent<Note, Notes>> _tried =
            Channel.CreateBounded<StoredEvent<Note, Notes>>(100);

        public string? Failing { get; init; }

        public Task<StoredEvent<Note, Notes>> NextAsync() =>
            _tried.Reader.ReadAsync().AsTask().WaitAsync(Deadline);

        protected internal override Task OnStoredAsync(
            StoredEvent<Note, Notes> stored, CancellationToken stop) =>
            _tried.Writer.TryWrite(stored) && stored.Event.Word != Failing
                ? Task.CompletedTask
                : throw new IOException("The mail server is down.");
    }
}
