using Gossip.Actors;
using Gossip.Tests.Groups;
using Gossip.Tests.Nodes;
using Gossip.Tests.Storage;
using static Gossip.Tests.Seats.Instances;

namespace Gossip.Tests.Seats;

/// <summary>Checks when the worker of an instance with a shared database begins.</summary>
[Row("G47")]
[Slow]
public sealed class SeatGroupTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Secret = "c2VydmljZXMgc2hhcmUgdGhpcyBzZWNyZXQ=";

    /// <summary>A wait for the timeout would outlast the test.</summary>
    private static readonly ConsumerGroupOptions Patient =
        GroupRig.Options with { JoinTimeout = TimeSpan.FromHours(1) };

    private readonly GroupRig _rig = new(Topic);

    [StoreFact]
    public async Task A_lone_instance_begins_at_once_and_repeats_nothing_from_a_vacant_seat()
    {
        await using var shop = await CreateAsync(server);
        await shop.LeaveInVacantSeatAsync(async first =>
        {
            await using var worker = await _rig.JoinAsync(first, "first", Patient);
            await _rig.PublishAsync(first, "before");
            await _rig.FinishedAsync(1, first);
        });

        var next = await shop.StartAsync();
        await _rig.JoinAsync(next, "next", Patient);
        await _rig.PublishAsync(next, "after");

        await _rig.FinishedAsync(2, next);
        Assert.Equal([("first", "before"), ("next", "after")], _rig.Handled);
    }

    [StoreFact]
    public Task Instances_that_start_together_repeat_nothing() => StartTogetherAsync(o => o);

    [StoreFact]
    public Task Instances_without_ports_that_start_together_repeat_nothing() =>
        StartTogetherAsync(options => options with { Listen = null });

    [StoreFact]
    public async Task An_instance_without_a_worker_ends_the_wait_with_its_answer()
    {
        await using var shop = await CreateAsync(server);
        var publisher = await shop.StartAsync(o => o with { ApplicationName = "publisher" });
        await _rig.PublishAsync(publisher, "order");

        var node = await shop.StartAsync();
        await _rig.JoinAsync(node, "worker", Patient);

        await _rig.FinishedAsync(1, node);
    }

    [StoreFact]
    public async Task Nothing_is_repeated_beside_an_unreachable_instance_or_after_it_has_stopped()
    {
        await using var shop = await CreateAsync(server);
        var first = await shop.StartAsync(Apart);
        await _rig.JoinAsync(first, "first", Patient);
        await _rig.DividedAsync(first, workers: 1);
        var next = await shop.StartAsync(Apart);

        await AssertThatWorkerWaitsAsync(next);
        await _rig.PublishAsync(next, "shared");
        await first.PublishAsync(Topic, "keyed", new PublishOptions { PartitionKey = "key" });
        await _rig.FinishedAsync(2, first);
        await first.DisposeAsync();
        await _rig.PublishAsync(next, "after");

        await _rig.FinishedAsync(3, next);
        Assert.Equal([("first", "keyed"), ("first", "shared")], _rig.Handled.Take(2).Order());
        Assert.Equal([("waiting", "after")], _rig.Handled.Skip(2));

        static GossipOptions Apart(GossipOptions options) =>
            options with { Listen = null, DatabaseLink = false };
    }

    [StoreFact]
    public async Task An_instance_waits_if_a_service_with_another_database_can_be_a_member()
    {
        await using var shop = await CreateAsync(server);

        var node = await shop.StartAsync(options => options with { MemberSecret = Secret });

        await AssertThatWorkerWaitsAsync(node);
    }

    [StoreFact]
    public Task An_instance_waits_if_a_member_with_a_disk_has_used_the_exported_secret() =>
        WaitForFormerMemberAsync(keepsNotes: true);

    /// <summary>Release 0.5.0 kept no notes, but remembered its members in its store.</summary>
    [StoreFact]
    public Task An_instance_waits_for_a_member_that_only_an_earlier_release_has_met() =>
        WaitForFormerMemberAsync(keepsNotes: false);

    private async Task WaitForFormerMemberAsync(bool keepsNotes)
    {
        await using var shop = await CreateAsync(server);
        await using var disks = new Cluster();
        var first = await shop.StartAsync(InNetwork);
        var secret = await shop.QueryAsync("SELECT member_secret FROM gossip_seats.networks");
        var member = await disks.StartAsync("a", o => o with { MemberSecret = $"{secret}" }, first);
        const string Notes = "gossip_seats.left_topics WHERE name LIKE 'note %'";
        await Cluster.UntilAsync(
            async () => await shop.QueryAsync($"SELECT count(*) FROM {Notes}") is > 0L,
            () => "The member is not recorded.");
        await disks.StopAsync(member);
        await first.DisposeAsync();
        await shop.QueryAsync(keepsNotes
            ? "INSERT INTO gossip_seats.left_topics SELECT network, application, "
                + $"replace(name, ' disk', ' watch') FROM {Notes} ON CONFLICT DO NOTHING"
            : $"DELETE FROM {Notes}");

        var next = await shop.StartAsync(InNetwork);

        await AssertThatWorkerWaitsAsync(next);

        // An instance trusts its own notes only once its members have had time to dial it.
        static GossipOptions InNetwork(GossipOptions options) => options with
        {
            Network = RigDefaults.Network,
            Times = options.Times with { RedialMax = TimeSpan.FromHours(1) },
        };
    }

    private async Task StartTogetherAsync(Func<GossipOptions, GossipOptions> with)
    {
        await using var shop = await CreateAsync(server);
        var backlog = GroupRig.Numbers(0, 200);
        var publisher = await shop.StartAsync();
        await _rig.PublishAsync(publisher, backlog);
        await publisher.DisposeAsync();

        // Each worker must begin before the others have stored their progress.
        var allWork = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _rig.Before = (_, stop) => allWork.Task.WaitAsync(stop);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartWithWorkerAsync));
        foreach (var node in nodes)
        {
            await _rig.UntilAsync(
                node, status => status.Workers.Count(worker => worker.State == "working") == 3);
        }

        allWork.SetResult();

        await _rig.FinishedAsync(backlog.Length, nodes);
        Assert.Equal(backlog, _rig.Messages.Order(StringComparer.Ordinal));

        async Task<GossipNode> StartWithWorkerAsync(int number)
        {
            var node = await shop.StartAsync(with);
            await _rig.JoinAsync(node, $"worker-{number}", Patient);
            return node;
        }
    }

    /// <summary>Three renewals of the seat leave time for a worker that wrongly begins.</summary>
    private async Task AssertThatWorkerWaitsAsync(GossipNode node)
    {
        await _rig.JoinAsync(node, "waiting", Patient);
        await _rig.UntilAsync(node, status => status.Workers.Count == 1);
        for (var renewal = 0; renewal < 3; renewal++)
        {
            var last = node.Seats!.View.AsOf;
            await UntilAsync(() => node.Seats.View.AsOf > last, "The seat is not renewed.");
        }

        Assert.Equal("joining", Assert.Single(_rig.StatusOf(node)!.Workers).State);
    }
}
