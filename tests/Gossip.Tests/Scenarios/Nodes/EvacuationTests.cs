using System.Reflection;
using Akka.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Groups;
using Gossip.Tests.Hostile;
using Gossip.Tests.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Tests.Nodes;

/// <summary>
/// A node that stops with the only copy of something. These nodes neither push nor begin rounds by
/// themselves, so only the shutdown can move an entry.
/// </summary>
[Row("G27")]
[Slow]
public sealed class EvacuationTests : IAsyncLifetime
{
    private const string Lost = "They are lost";

    private readonly LoggedWarnings _warnings = new();
    private readonly Cluster _cluster;

    public EvacuationTests() => _cluster = new(onDisk: false)
    {
        Logs = _warnings,
        Tune = (_, options) => Passive(options),
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    [Quick]
    public async Task Own_and_relayed_entries_reach_a_member_before_the_node_stops()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await ConnectAsync("b", a);
        var c = await ConnectAsync("c", b);
        await Cluster.PublishAsync(a, "relayed");
        await _cluster.StopAsync(a);
        await Cluster.PublishAsync(b, "own");

        await _cluster.StopAsync(b);

        await Cluster.ConvergeAsync(2, c);
        Assert.Empty(_warnings.With(Lost));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_hosted_node_hands_over_when_its_host_stops(bool usesAkkaHosting)
    {
        var member = await _cluster.StartAsync("member", null);
        var options = Passive(new()
        {
            Network = RigDefaults.Network,
            AllowInMemory = true,
            Listen = "127.0.0.1:0",
            Bootstrap = [member.Address!],
            Topics = [Cluster.Topic],
            Cluster = false,
        });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging();
        if (usesAkkaHosting)
        {
            builder.Services.AddGossipNode().AddAkka("shop", akka => akka.WithGossip(options));
        }
        else
        {
            builder.Services.AddGossip(options);
        }

        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<GossipNode>();
        await SettleAsync(node, member);
        await Cluster.PublishAsync(node, "last");

        await host.StopAsync();

        await Cluster.ConvergeAsync(1, member);
    }

    [Fact]
    public async Task A_topic_that_no_member_replicates_is_reported_as_lost_without_a_wait()
    {
        var other = new TopicName("private");
        var a = await _cluster.StartAsync("a", o => o with { Topics = [Cluster.Topic, other] });
        await ConnectAsync("b", a);
        await Cluster.PublishAsync(a, "shared");
        await a.PublishAsync(other, [new Payload("only here"u8.ToArray())], CancellationToken.None);

        await _cluster.StopAsync(a).WaitAsync(TimeSpan.FromMinutes(2));

        Assert.Contains("confirmed: 1 in 'private'. ", Assert.Single(_warnings.With(Lost)));
    }

    [Fact]
    public async Task Two_nodes_in_memory_that_stop_together_do_not_count_on_each_other()
    {
        var a = await _cluster.StartAsync("a", null);
        var b = await ConnectAsync("b", a);
        await Cluster.PublishAsync(a, "both have it");
        await SettleAsync(a, b);

        await Task.WhenAll(a.DisposeAsync().AsTask(), b.DisposeAsync().AsTask());

        Assert.NotEmpty(_warnings.With("1 in 'news'. " + Lost));
    }

    [Fact]
    public async Task A_node_with_a_disk_warns_of_its_only_copies_if_it_has_had_a_member()
    {
        var lone = await _cluster.StartAsync("lone", null);
        var a = await _cluster.StartAsync(
            "a", options => options with { DataDirectory = _cluster.DirectoryOf("a") });
        await _cluster.StopAsync(await ConnectAsync("b", a));
        await Cluster.PublishAsync(lone, "in a test");
        await Cluster.PublishAsync(a, "stored");

        await _cluster.StopAsync(lone);
        Assert.Empty(_warnings.With("in 'news'"));
        await _cluster.StopAsync(a);

        Assert.Contains(
            "in gossip.topics", Assert.Single(_warnings.With("1 in 'news'. They remain")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_that_has_never_met_its_members_warns_of_its_only_copies()
    {
        var gone = await _cluster.StartAsync("gone", null);
        await _cluster.StopAsync(gone);
        var job = await _cluster.StartAsync(
            "job",
            options => options with { DataDirectory = _cluster.DirectoryOf("job"), Listen = null },
            gone);
        await Cluster.PublishAsync(job, "unsent");

        await _cluster.StopAsync(job);

        Assert.Single(_warnings.With("1 in 'news'. They remain"));
    }

    [Fact]
    public async Task Only_the_last_node_with_an_ephemeral_disk_warns_of_entries_and_groups()
    {
        var rig = new GroupRig();
        var a = await _cluster.StartAsync("a", options => Ephemeral(options, "a"));
        var worker = await rig.JoinAsync(a, "a");
        await rig.PublishAsync(a, "handled");
        await rig.FinishedAsync(1, a);
        await worker.DisposeAsync();
        await rig.PublishAsync(a, "waiting");
        var b = await _cluster.StartAsync("b", options => Ephemeral(options, "b"), a);
        await SettleAsync(a, b);
        await rig.UntilAsync(b, status => status.Lag == 1);

        await _cluster.StopAsync(a);
        Assert.Empty(_warnings.With("'news'"));
        await _cluster.StopAsync(b);

        Assert.Single(_warnings.With("2 in 'news'. They are lost with the disk"));
        Assert.Single(_warnings.With("'invoicing' of 'news' (1 entries, 0 dead letters)"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_single_node_with_an_ephemeral_disk_warns_of_dead_letters(bool fails)
    {
        var rig = new GroupRig
        {
            Before = (_, _) => fails ? throw new InvalidOperationException() : Task.CompletedTask,
        };
        var node = await _cluster.StartAsync("a", options => Ephemeral(options, "a"));
        await rig.JoinAsync(node, "a", GroupRig.Options with { MaxAttempts = 1 });
        await rig.DividedAsync(node, 1);
        await rig.PublishAsync(node, "order");
        await rig.UntilAsync(
            node, status => status.Lag == 0 && status.DeadLetters + rig.Handled.Count == 1);

        await _cluster.StopAsync(node);

        Assert.Equal(fails ? 1 : 0, _warnings.With("unfinished work").Length);
    }

    [Fact]
    public async Task The_progress_of_a_group_outlives_its_last_holder()
    {
        var rig = new GroupRig();
        var a = await _cluster.StartAsync("a", null);
        var worker = await rig.JoinAsync(a, "a");
        await rig.PublishAsync(a, "old");
        await rig.FinishedAsync(1, a);
        await worker.DisposeAsync();
        var b = await ConnectAsync("b", a);

        await _cluster.StopAsync(a);
        await rig.JoinAsync(b, "b");
        await rig.PublishAsync(b, "new");
        await rig.FinishedAsync(2, b);

        Assert.Equal([("a", "old"), ("b", "new")], rig.Handled);
    }

    [Fact]
    public async Task A_stopping_node_waits_for_a_member_that_is_slow_to_join_its_topic()
    {
        var store = DispatchProxy.Create<IEntryStore, ScriptedStore>();
        var other = new TopicName("sales");
        var a = await _cluster.StartAsync("a", null);
        var b = await _cluster.StartAsync(
            "b", o => o with { Topics = [Cluster.Topic, TopicRef.AllOfMembers] }, store, a);
        await SettleAsync(a, b);
        var resumed = new TaskCompletionSource();
        ((ScriptedStore)store).Script[nameof(IEntryStore.JoinAsync)] = JoinLaterAsync;
        await a.PublishAsync(other.Value, "sold");

        var stopped = _cluster.StopAsync(a);
        await Task.WhenAny(stopped.WaitAsync(TimeSpan.FromSeconds(0.5), TimeProvider.System));
        resumed.SetResult();
        await stopped;

        Assert.Empty(_warnings.With(Lost));
        Assert.Single(await b.ReadAsync(other, 0, 9, default));

        async Task JoinLaterAsync(Func<object?> join)
        {
            await resumed.Task;
            await (Task)join()!;
        }
    }

    [Fact]
    public async Task A_write_that_hangs_does_not_keep_the_other_entries_from_a_member()
    {
        var store = DispatchProxy.Create<IEntryStore, ScriptedStore>();
        var stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resumed = new TaskCompletionSource();
        var a = await _cluster.StartAsync("a", null, store);
        var b = await ConnectAsync("b", a);
        await Cluster.PublishAsync(a, "stored");
        ((ScriptedStore)store).Script[nameof(IEntryStore.CommitAsync)] = CommitLaterAsync;
        var hanging = Cluster.PublishAsync(a, "hanging");
        await stalled.Task;

        var stopped = _cluster.StopAsync(a);
        try
        {
            await Cluster.ConvergeAsync(1, b);
        }
        finally
        {
            resumed.SetResult();
            await stopped;
        }

        Assert.Single(await hanging);

        async Task CommitLaterAsync(Func<object?> commit)
        {
            stalled.SetResult();
            await resumed.Task;
            await (Task)commit()!;
        }
    }

    [Theory]
    [InlineData(false, Lost)]
    [InlineData(true, "They remain in its store")]
    public async Task What_a_member_never_fetches_is_reported(bool isOnDisk, string outcome)
    {
        await using var cluster = new Cluster(onDisk: isOnDisk) { Logs = _warnings };
        var times = RigDefaults.Times with
        {
            RoundInterval = TimeSpan.FromMilliseconds(100),
            RoundTimeout = TimeSpan.FromMilliseconds(300),
            PullTimeout = TimeSpan.FromMilliseconds(200),
            StopTimeout = TimeSpan.FromMinutes(10),
        };
        var a = await cluster.StartAsync("a", options => options with { Times = times });
        await using var member = await HostilePeer.MeetAsync(a);
        await Cluster.PublishAsync(a, "unwanted");
        await member.FlushAsync();

        await cluster.StopAsync(a);

        Assert.Single(_warnings.With($"1 in 'news'. {outcome}"));
    }

    private static GossipOptions Passive(GossipOptions options) => options with
    {
        Push = false,
        Times = new()
        {
            RoundInterval = TimeSpan.FromHours(1),
            StopTimeout = TimeSpan.FromMinutes(10),
        },
    };

    /// <summary>Waits until no round that the connection has caused is still running.</summary>
    private static async Task SettleAsync(GossipNode one, GossipNode other)
    {
        foreach (var (node, peer) in new[] { (one, other), (other, one) })
        {
            await Cluster.UntilAsync(
                async () => (await node.SyncAsync(null, default))
                    .Any(round => round.IsEqual && round.Did == $"{peer.Did}"),
                () => "the nodes are not equal");
        }
    }

    private GossipOptions Ephemeral(GossipOptions options, string name) =>
        options with { DataDirectory = _cluster.DirectoryOf(name), EphemeralDisk = true };

    private async Task<GossipNode> ConnectAsync(string name, GossipNode to)
    {
        var node = await _cluster.StartAsync(name, null, to);
        await SettleAsync(node, to);
        return node;
    }
}
