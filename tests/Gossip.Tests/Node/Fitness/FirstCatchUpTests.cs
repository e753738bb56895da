using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Entities;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Simulation.Scenarios;
using Gossip.Tests.Diagnosis;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Fitness;

/// <summary>
/// Readiness and the conditions of topics on real nodes. Unless a test says otherwise, the timeout
/// is an hour, so only an answer can end a wait.
/// </summary>
[Row("G27")]
[Slow]
public sealed class FirstCatchUpTests : IAsyncLifetime
{
    private const string Receiving = "it is receiving messages";
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly LoggedWarnings _warnings = new();
    private readonly WithholdingStore _withheld = WithholdingStore.Open();
    private readonly Cluster _cluster;

    public FirstCatchUpTests() => _cluster = new() { Logs = _warnings };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _withheld.Release();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_empty_node_publishes_but_is_not_ready_until_it_has_everything(
        bool joinsLater)
    {
        var old = await StartHolderAsync();
        var node = await _cluster.StartAsync(
            "new", o => Patient(o) with { Topics = joinsLater ? [] : o.Topics }, old);
        var caughtUp = node.WaitForCatchUpAsync("news");

        await NotReadyAsync(node, Receiving);
        await Cluster.PublishAsync(node, "new");
        Assert.False(caughtUp.IsCompleted);
        Assert.Equal(TopicCondition.CatchingUp, (await Cluster.StatusAsync(node)).Condition);

        _withheld.Release();
        await ReadyAsync(node);
        Assert.Equal(["new", "old"], await Cluster.ReadAllAsync(node));
        Assert.True(await caughtUp.WaitAsync(Deadline));
    }

    [Theory]
    [Row("G57")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_empty_node_is_not_ready_beside_one_that_is_silent_or_refuses_it(
        bool isSilent)
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock, Logs = _warnings };
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var other = await cluster.StartAsync("other", o => WithSecret(o, 1));
        var node = await cluster.StartAsync("new", o => WithSecret(Patient(o), 2) with
        {
            Bootstrap = [isSilent ? $"{frozen.LocalEndpoint}" : other.Address!],
            Times = Patient(o).Times with
            {
                HandshakeTimeout = isSilent ? TimeSpan.FromSeconds(1) : Deadline,
            },
        });
        await GroupRig.UntilAsync(
            () => node.Peers().Any(peer => peer.IsOccupied), () => "no dial has failed");

        clock.Skip(TimeSpan.FromHours(2));

        await NotReadyAsync(node, "is silent or refuses it");
        await GroupRig.UntilAsync(
            () => _warnings.With("is silent or refuses it").Length > 0, () => "no warning");
        frozen.Stop();
        await cluster.StopAsync(other);
        await NotReadyAsync(node, "waiting for cluster members");

        clock.Skip(TimeSpan.FromHours(2));
        await ReadyAsync(node);

        static GossipOptions WithSecret(GossipOptions options, byte number) => options with
        {
            MembersOnly = true,
            MemberSecret = Convert.ToBase64String(SHA256.HashData([number])),
        };
    }

    [Fact]
    [Row("G57")]
    public async Task An_empty_site_becomes_ready_beside_a_silent_hub()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster { Time = _ => clock };
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var site = await cluster.StartAsync("site", o => o with
        {
            MembersOnly = true,
            MemberSecret = Convert.ToBase64String(SHA256.HashData([1])),
            JoinOffersFrom = [Actors.Keys.P256Signer.Generate().Self],
            Bootstrap = [$"{frozen.LocalEndpoint}"],
            Times = Patient(o).Times with { HandshakeTimeout = TimeSpan.FromSeconds(1) },
        });
        await GroupRig.UntilAsync(
            () => site.Peers().Any(peer => peer.IsOccupied), () => "no dial has failed");

        clock.Skip(TimeSpan.FromHours(2));

        await ReadyAsync(site);
    }

    [Fact]
    public async Task A_restart_remembers_whether_the_catch_up_has_ended()
    {
        var old = await StartHolderAsync();
        var node = await _cluster.StartAsync("new", Patient, old);
        await NotReadyAsync(node, Receiving);
        await Cluster.PublishAsync(node, "so that the store is not empty");
        Assert.Empty(await node.AllSubscriptionsAsync(default));
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("new", Patient, old);
        Assert.NotEmpty(await node.CheckAsync());
        _withheld.Release();
        await ReadyAsync(node);
        await _cluster.StopAsync(old);
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("new", o => Offline(Patient(o)));
        Assert.Empty(await node.CheckAsync());
        Assert.Empty(node.TopicWarnings());
        Assert.True(await node.WaitForCatchUpAsync().WaitAsync(Deadline));
    }

    [Fact]
    public async Task Being_equal_to_another_empty_node_does_not_make_a_node_ready()
    {
        var old = await StartHolderAsync();
        var relay = await _cluster.StartAsync("relay", Patient, old);
        var node = await _cluster.StartAsync("new", Patient, relay);
        await Cluster.CompareAsync(node, 1);

        await NotReadyAsync(node, "its peers are still receiving");
        _withheld.Release();
        await ReadyAsync(node);

        Assert.Equal(["old"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task A_replaced_seed_waits_for_the_member_that_dials_it()
    {
        var address = Ports.FindAddress();
        var member = await _cluster.StartAsync("member", null);
        await Cluster.PublishAsync(member, "old");
        await _cluster.StopAsync(member);
        var seed = await _cluster.StartAsync("seed", o => Patient(o) with { Listen = address });
        Assert.Contains("waiting for cluster members", Assert.Single(await seed.CheckAsync()));

        await _cluster.StartAsync("member", null, seed);
        await ReadyAsync(seed);

        Assert.Equal(["old"], await Cluster.ReadAllAsync(seed));
    }

    [Fact]
    public async Task A_new_cluster_starts_without_the_timeout_and_without_a_warning()
    {
        var seed = await _cluster.StartAsync(
            "seed", o => Patient(o) with { Listen = Ports.FindAddress() });
        var member = await _cluster.StartAsync("member", Patient, seed);

        await ReadyAsync(seed);
        await ReadyAsync(member);

        Assert.True(await member.WaitForCatchUpAsync("nobody-has-it").WaitAsync(Deadline));
        Assert.Empty(_warnings.With("caught up"));
    }

    [Fact]
    public async Task Without_an_answer_a_node_is_ready_says_why_once_and_does_not_wait_again()
    {
        var node = await _cluster.StartAsync("new", o => Offline(Impatient(o)));

        Assert.False(await node.WaitForCatchUpAsync().WaitAsync(Deadline));
        Assert.Empty(await node.CheckAsync());
        await WarnedAsync(node, "no established member answered");
        await Cluster.PublishAsync(node, "sold offline");
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("new", o => Offline(Patient(o)));
        Assert.Empty(await node.CheckAsync());
        Assert.Single(_warnings.With("no established member answered"));
    }

    [Fact]
    public async Task A_node_that_timed_out_is_not_ready_while_a_late_member_sends()
    {
        var node = await _cluster.StartAsync("new", o => Offline(Impatient(o)));
        await ReadyAsync(node);
        var old = await StartHolderAsync();

        node.Discover(old.Address!);
        await NotReadyAsync(node, Receiving);
        _withheld.Release();

        await ReadyAsync(node);
        Assert.Equal(["old"], await Cluster.ReadAllAsync(node));
    }

    [Fact]
    public async Task A_stranger_does_not_make_a_node_ready()
    {
        var node = await _cluster.StartAsync(
            "new", o => Offline(Patient(o)) with { Members = [Protocol.Some.Author(1)] });
        var stranger = await _cluster.StartAsync("stranger", null, node);
        await Cluster.PublishAsync(stranger, "hello");
        await Cluster.ConvergeAsync(1, node, stranger);
        await Cluster.CompareAsync(node, 1);

        Assert.NotEmpty(await node.CheckAsync());
    }

    [Fact]
    public async Task A_member_that_cannot_store_does_not_keep_its_replacement_from_being_ready()
    {
        var store = DispatchProxy.Create<IEntryStore, FaultyStore>();
        var other = new TopicName("other");
        var old = await _cluster.StartAsync("old", WithBoth, store);
        await Cluster.PublishAsync(old, "old");
        ((FaultyStore)store).Faults[TopicId.OfPublic(other)] =
            new StoreException(StoreFault.Full, "The disk is full.");
        var node = await _cluster.StartAsync("new", o => Offline(WithBoth(o)));
        await node.PublishAsync(other, new byte[1], default);
        await _cluster.StopAsync(node);

        node = await _cluster.StartAsync("new", WithBoth, old);

        Assert.True(await node.WaitForCatchUpAsync("news").WaitAsync(Deadline));
        await GroupRig.UntilAsync(
            () => old.TopicWarnings().Any(w => w.Contains("cannot store the messages")),
            () => "the full disk is not reported");

        GossipOptions WithBoth(GossipOptions o) =>
            Patient(o) with { Topics = [.. o.Topics, other] };
    }

    [Fact]
    public async Task A_full_disk_is_one_problem_and_one_error_for_all_topics()
    {
        var store = DispatchProxy.Create<IEntryStore, FaultyStore>();
        TopicName[] topics = [Cluster.Topic, new("other"), new("third")];
        var node = await _cluster.StartAsync("a", o => o with { Topics = [.. topics] }, store);
        Assert.True(await node.WaitForCatchUpAsync().WaitAsync(Deadline));
        await ReadyAsync(node);

        // The second round meets the topics before they have restarted.
        foreach (var topic in topics.Concat(topics))
        {
            ((FaultyStore)store).Faults[TopicId.OfPublic(topic)] =
                new StoreException(StoreFault.Full, "The disk is full.");
            var error = await Assert.ThrowsAsync<GossipException>(
                () => node.PublishAsync(topic, new byte[1], default));
            Assert.Equal(GossipErrorCodes.StoreFull, error.Code);
        }

        await GroupRig.UntilAsync(
            () => node.Status().Problems.Where(p => p.Code == NodeProblemCodes.TopicNotStored)
                .ToList() is [{ Topic: null }],
            () => string.Join("; ", node.Status().Problems));
    }

    [Fact]
    public async Task A_missing_or_revoked_invitation_is_reported_with_the_command_that_fixes_it()
    {
        var owner = await _cluster.StartAsync("owner", null);
        var topic = await owner.Policies.CreateAsync("prices", new(), default);
        var shop = await _cluster.StartAsync(
            "shop", o => Impatient(o) with { Topics = [topic] }, owner);

        await WarnedAsync(shop, $"has run 'gossip topics invite TOPIC {shop.Did}");
        Assert.False(await shop.WaitForCatchUpAsync($"{topic}"));
        await owner.Policies.InviteAsync(topic.Name, shop.Did, new(), default);
        await Cluster.UntilAsync(() => shop.WaitForCatchUpAsync(), () => "it has not caught up");
        Assert.Empty(shop.TopicWarnings());

        await owner.Policies.RevokeAsync(topic.Name, shop.Did, default);
        await WarnedAsync(shop, "has no invitation");
        Assert.Single(_warnings.With("has not received the policy"));
    }

    [Fact]
    public async Task A_node_is_ready_only_when_its_entities_have_the_newest_state()
    {
        var old = await StartHolderAsync();
        var written = await old.AttachEntitiesAsync(Cluster.Topic, new HeldNotebook());
        await written.AskAsync<Notes>(new("17", new Note("a")));
        var node = await _cluster.StartAsync("new", Patient, old);
        using var hold = new ManualResetEventSlim();
        var notes = await node.AttachEntitiesAsync(Cluster.Topic, new HeldNotebook { Hold = hold });
        await notes.InspectAsync("17");

        _withheld.Release();
        await NotReadyAsync(node, "it is applying");
        hold.Set();
        await ReadyAsync(node);

        Assert.True(notes.TryRead<Notes>("17", out var state));
        Assert.Equal("a", state.Order);
    }

    [Fact]
    public async Task A_reset_on_a_node_that_met_no_member_does_not_replace_their_progress()
    {
        var rig = new GroupRig();
        var old = await _cluster.StartAsync("old", null);
        await rig.JoinAsync(old, "old");
        await rig.PublishAsync(old, "first");
        await rig.FinishedAsync(1, old);
        var node = await _cluster.StartAsync("new", o => Offline(Impatient(o)));

        await node.Groups.ResetAsync("news", "invoicing", StartAt.Now);
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => node.Groups.ResetAsync("news", "invoicing", StartAt.Now));
        await _cluster.StopAsync(node);
        node = await _cluster.StartAsync("new", Patient, old);
        await rig.UntilAsync(node, status => status.Workers.Count > 0);
        await rig.JoinAsync(node, "new");
        await rig.DividedAsync(old, 2);
        await rig.PublishAsync(node, "second");
        await rig.FinishedAsync(2, old, node);

        Assert.Equal("not-caught-up", refusal.Code);
        Assert.Equal(["first", "second"], rig.Messages);
    }

    private static GossipOptions Patient(GossipOptions options) => options with
    {
        Times = options.Times with
        {
            CatchUpTimeout = TimeSpan.FromHours(1),
            RedialMax = options.Times.RedialMin,
        },
    };

    private static GossipOptions Impatient(GossipOptions options) => options with
    {
        Times = options.Times with { CatchUpTimeout = TimeSpan.FromMilliseconds(100) },
    };

    private static GossipOptions Offline(GossipOptions options) =>
        options with { Bootstrap = [Ports.FindAddress()] };

    private static Task ReadyAsync(GossipNode node) => Cluster.UntilAsync(
        async () => (await node.CheckAsync()).IsEmpty,
        () => string.Join(' ', node.Status().NotReady));

    private static Task NotReadyAsync(GossipNode node, string reason) => GroupRig.UntilAsync(
        () => node.Status().NotReady.Any(text => text.Contains(reason)),
        () => $"the reasons are: {string.Join(' ', node.Status().NotReady)}");

    private Task WarnedAsync(GossipNode node, string text) => GroupRig.UntilAsync(
        () => _warnings.With(text).Length > 0
            && node.TopicWarnings().Any(warning => warning.Contains(text)),
        () => $"the warnings are: {string.Join(' ', node.TopicWarnings())}");

    private async Task<GossipNode> StartHolderAsync()
    {
        var old = await _cluster.StartAsync("old", null, _withheld.Store);
        await Cluster.PublishAsync(old, "old");
        return old;
    }

    private sealed class HeldNotebook : Notebook
    {
        public ManualResetEventSlim? Hold { get; init; }

        protected internal override Notes Apply(Notes state, Note change, EventContext context)
        {
            Hold?.Wait(Deadline);
            return base.Apply(state, change, context);
        }
    }
}
