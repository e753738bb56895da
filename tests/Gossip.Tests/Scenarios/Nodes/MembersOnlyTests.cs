using System.Reflection;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Keys;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Network.Transport;
using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;
using Gossip.Tests.Groups;
using Gossip.Tests.Hostile;

namespace Gossip.Tests.Nodes;

/// <summary>Cluster members of a node in an application, and the setting members-only.</summary>
[Row("G18")]
[Row("G26")]
[Slow]
public sealed class MembersOnlyTests : IAsyncLifetime
{
    private const string Refusals = "refused.not-member";

    private readonly LoggedWarnings _log = new();
    private readonly Cluster _cluster = new(onDisk: false);
    private readonly P256Signer _peer = P256Signer.Generate();
    private ActorSystem? _system;

    private string Secret => _cluster.DirectoryOf("member.secret");

    private TcpTransport Transport => RawSession.CreateTransport(_peer);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await (_system?.Terminate() ?? Task.CompletedTask);
        await _cluster.DisposeAsync();
        _peer.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task A_node_replicates_with_those_who_have_its_secret_and_with_nobody_else()
    {
        var node = await StartAsync(new() { MemberSecretFile = Secret });
        await Cluster.PublishAsync(node, "for members");
        var member = await _cluster.StartAsync(
            "member", o => o with { MemberSecretFile = Secret, MembersOnly = true }, node);
        var stranger = await _cluster.StartAsync(
            "stranger", o => o with { MemberSecretFile = $"{Secret}.other" }, node);
        await Cluster.PublishAsync(stranger, "from a stranger");

        await RefusedAsync(node, 2);
        await Cluster.ConvergeAsync(1, node, member);
        Assert.Equal(["for members"], await Cluster.ReadAllAsync(member));
        Assert.Equal(["from a stranger"], await Cluster.ReadAllAsync(stranger));
        Assert.Contains(
            $"{stranger.Did}",
            Assert.Single(_log.With("not a cluster member")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stranger_that_keeps_trying_is_logged_once_and_does_not_hide_another()
    {
        var clock = new ShiftedClock();
        await using var cluster = new Cluster(onDisk: false) { Logs = _log, Time = _ => clock };
        var node = await cluster.StartAsync(
            "node", o => o with { Members = [_peer.Self], MembersOnly = true });
        var first = await _cluster.StartAsync("first", null, node);
        await RefusedAsync(node, 2);

        clock.Skipped = TimeSpan.FromMinutes(2);
        await RefusedAsync(node, (int)node.Status().Counters[Refusals] + 2);

        Assert.Single(_log.With($"Refused {first.Did}"));
        var second = await _cluster.StartAsync("second", null, node);
        await Cluster.UntilAsync(
            () => Task.FromResult(_log.With($"Refused {second.Did}").Length == 1),
            () => "The second stranger was not logged.");
    }

    [Fact]
    public async Task A_stranger_that_connects_is_told_why_and_receives_nothing_else()
    {
        var node = await StartAsync(new() { MemberSecretFile = Secret, MembersOnly = true });
        await using var connection = await Transport.DialAsync(node.Address!, default);

        var refusal = await Assert.ThrowsAsync<TransportException>(() => GreetAsync(connection));
        Assert.Contains("accepts only cluster members", refusal.Message, StringComparison.Ordinal);
        Assert.Null(await connection.ReceiveAsync(default));
    }

    [Fact]
    public async Task A_stranger_that_is_dialed_receives_nothing_after_the_greeting()
    {
        await using var listener = await Transport.ListenAsync("127.0.0.1:0", default);
        var node = await StartAsync(new()
        {
            MemberSecretFile = Secret,
            MembersOnly = true,
            Bootstrap = [listener.Address],
        });
        await using var connection = await listener.AcceptAsync(default);

        await GreetAsync(connection);
        Assert.Null(await connection.ReceiveAsync(default));
        await RefusedAsync(node, 1);
    }

    [Fact]
    public async Task A_topic_of_the_scope_cluster_reaches_only_members()
    {
        var node = await StartAsync(new()
        {
            MemberSecretFile = Secret,
            MembersOnly = false,
            TopicScopes = [new("news", TopicScope.Cluster)],
        });
        await Cluster.PublishAsync(node, "for members");
        await node.JoinAsync(new("open"), default);
        var stranger = await _cluster.StartAsync(
            "stranger", o => o with { Topics = [Cluster.Topic, new("open")] }, node);
        var member = await _cluster.StartAsync(
            "member", o => o with { MemberSecretFile = Secret }, node);

        await Cluster.ConvergeAsync(1, node, member);
        await Cluster.CompareAsync(stranger, 1);
        Assert.Empty(await Cluster.ReadAllAsync(stranger));
    }

    [Fact]
    public async Task A_listed_member_is_accepted_and_cannot_reach_the_actors_of_the_application()
    {
        var node = await StartAsync(new() { Members = [_peer.Self], MembersOnly = true });
        await using var member = await RawSession.OpenAsync(
            Transport, _peer, node.Address!, default);
        var actor = member.Recipient.Replace(
            "gossip/sessions/accept", "orders", StringComparison.Ordinal);

        await member.SendRawAsync(
            RemotePduWriter.Envelope(actor, member.Self, "S", "hi"u8.ToArray(), 17));
        await Cluster.UntilAsync(
            () => Task.FromResult(node.Status().Counters["messages-dropped"] == 1),
            () => "The message was not dropped.");
        Assert.Equal(0, node.Status().Counters[Refusals]);
    }

    [Fact]
    [Row("G53")]
    public async Task A_node_that_only_dials_loopback_needs_no_secret()
    {
        var node = await StartAsync(new());
        await Cluster.PublishAsync(node, "for members");

        var dialing = await _cluster.StartAsync(
            "dialing", o => o with { Listen = null, MembersOnly = true }, node);

        await Cluster.ConvergeAsync(1, node, dialing);
    }

    /// <summary>The addresses of a network in memory are beyond loopback.</summary>
    [Theory]
    [Row("G53")]
    [InlineData(null)]
    [InlineData(true)]
    public async Task An_invited_node_is_a_guest_until_it_is_revoked(bool? hasOnlyGuests)
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var owner = await cluster.StartAsync(
            "owner", o => o with { MembersOnly = true, MemberSecret = NewSecret() });
        var guest = await cluster.StartAsync(
            "guest",
            o => o with
            {
                MembersOnly = true,
                AdmitInvited = hasOnlyGuests,
                MemberSecret = hasOnlyGuests is null ? NewSecret() : null,
            },
            owner);
        await Cluster.PublishAsync(owner, "for members");
        await RefusedAsync(owner, 1);

        var topic = await owner.Policies.CreateAsync("payroll", new(), default);
        await owner.PublishAsync($"{topic}", "for the guest");
        await owner.Policies.InviteAsync(topic.Name, guest.Did, new(), default);

        Assert.Equal(["for the guest"], await guest.ReadTextsAsync($"{topic}", 1));
        await Cluster.CompareAsync(guest, 1);
        Assert.Empty(await Cluster.ReadAllAsync(guest));

        // Otherwise the guest would keep accepting messages that reach nobody.
        await owner.Policies.RevokeAsync(topic.Name, guest.Did);
        await Cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => guest.PublishAsync($"{topic}", "late"))
                is GossipException { Code: "write-refused" },
            () => "The guest has not learned of its revocation.");
    }

    [Fact]
    [Row("G53")]
    public async Task Nodes_beyond_loopback_need_a_secret_and_then_handle_each_order_once()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var refusal = await Assert.ThrowsAsync<GossipException>(
            () => cluster.StartAsync("a", o => o with { MembersOnly = true }));
        Assert.Contains("the same member-secret", refusal.Message, StringComparison.Ordinal);

        var (secret, rig) = (NewSecret(), new GroupRig());
        GossipOptions Closed(GossipOptions o) =>
            o with { MembersOnly = true, MemberSecret = secret };
        var a = await cluster.StartAsync("a", Closed);
        var b = await cluster.StartAsync("b", Closed, a);
        await rig.JoinAsync(a, "a");
        await rig.JoinAsync(b, "b");
        await rig.DividedAsync(a, 2);
        await rig.DividedAsync(b, 2);
        await rig.PublishAsync(a, GroupRig.Numbers(0, 20));

        await rig.FinishedAsync(20, a, b);
        Assert.Equal(GroupRig.Numbers(0, 20), rig.Messages.Order(StringComparer.Ordinal));
    }

    [Fact]
    [Row("G53")]
    public async Task In_an_open_network_a_group_among_strangers_has_a_problem()
    {
        await using var cluster = new Cluster(new MemoryNetwork(), onDisk: false);
        var (secret, rig) = (NewSecret(), new GroupRig());
        var node = await cluster.StartAsync("node", o => o with { MemberSecret = secret });
        var alone = await cluster.StartAsync(
            "alone", o => o with { GroupsMembersOnly = true }, node);
        await rig.JoinAsync(node, "node");
        await rig.JoinAsync(alone, "alone");

        await GroupRig.UntilAsync(() => HasProblem(node), () => "There is no problem.");
        await Cluster.CompareAsync(alone, 1);
        Assert.False(HasProblem(alone));

        await cluster.StartAsync("member", o => o with { MemberSecret = secret }, node);
        await GroupRig.UntilAsync(() => !HasProblem(node), () => "The problem remains.");

        static bool HasProblem(GossipNode node) => node.Status().Problems.Any(problem =>
            problem is { Code: NodeProblemCodes.GroupNoMembers, Subject: "invoicing" });
    }

    [Fact]
    public void A_node_behind_a_proxy_on_loopback_needs_a_secret_or_keys()
    {
        var options = new GossipOptions { Advertise = "shop.example:7700", MembersOnly = true };

        Assert.Contains("reached at", Assert.Single(options.Refusals()), StringComparison.Ordinal);
        Assert.Empty((options with { MemberSecretFile = Secret }).Refusals());
        Assert.Empty((options with { Advertise = "localhost:7701" }).Refusals());
    }

    /// <summary>Otherwise Akka.Remote logs an error, and blocks the address for a time.</summary>
    [Fact]
    public async Task A_lost_member_is_no_failure_in_the_actor_system_of_the_application()
    {
        var node = await StartAsync(new() { Members = [_peer.Self] });
        await using var listener = await Transport.ListenAsync("127.0.0.1:0", default);
        var greeting = new LocalGreeting(_peer.Self, listener.Address, 1);
        var dialing = PeerConnections.Of(node.System)!.AssociateAsync(greeting.Address, default);
        var connection = await listener.AcceptAsync(default);
        await Greeting.ExchangeAsync(connection, greeting, new([], null, isOpen: false), default);
        var association = await dialing;
        var akka = new Listener();
        association.Start();
        association.ReadHandlerSource.SetResult(akka);

        await connection.DisposeAsync();

        Assert.True(association.IsMember);
        var end = await akka.Heard.Task.WaitAsync(TimeSpan.FromMinutes(1));
        var info = typeof(Disassociated)
            .GetField("Info", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(end);
        Assert.Equal(DisassociateInfo.Shutdown, info);
    }

    private static string NewSecret() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private static Task RefusedAsync(GossipNode node, int times) => Cluster.UntilAsync(
        () => Task.FromResult(node.Status().Counters[Refusals] >= times),
        () => $"{node.Status().Counters[Refusals]} connections were refused.");

    private Task<Greeting> GreetAsync(IConnection connection) => Greeting.ExchangeAsync(
        connection, new(_peer.Self, "", 1), new([], null, isOpen: false), default);

    /// <summary>Starts a node in an application's actor system.</summary>
    private async Task<GossipNode> StartAsync(GossipOptions options)
    {
        options = options with
        {
            Network = RigDefaults.Network,
            AllowInMemory = true,
            Listen = "127.0.0.1:0",
            Topics = [Cluster.Topic],
            Times = RigDefaults.Times,
        };
        MemberSecret.CreateIfMissing(options.MemberSecretFile);
        var setup = await GossipSetup.PrepareAsync(options, new(), TimeProvider.System, default);
        var config = ConfigurationFactory
            .ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }")
            .WithFallback(setup.Config);
        _system = ActorSystem.Create("app", BootstrapSetup.Create().WithConfig(config).And(setup));
        return await GossipNode.StartAsync(_system, _log, default);
    }

    private sealed class Listener : IHandleEventListener
    {
        public TaskCompletionSource<IHandleEvent> Heard { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Notify(IHandleEvent ev) => Heard.TrySetResult(ev);
    }
}
