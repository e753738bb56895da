using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Gossip.Actors;
using Gossip.Actors.Hosting;
using Gossip.Samples.Sharding;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Gossip.Host.Tests.Embedded;

/// <summary>A consumer group feeds Akka.Cluster.Sharding, as docs/akka.md shows.</summary>
[Slow]
public sealed class ShardingTests
{
    private const int Accounts = 6;

    /// <summary>A busy machine must neither down a member nor cut its departure short.</summary>
    private const string Patient = """
        akka.cluster {
          downing-provider-class = ""
          gossip-interval = 100ms
          leader-actions-interval = 100ms
          failure-detector.acceptable-heartbeat-pause = 2m
        }
        akka.coordinated-shutdown.phases {
          cluster-sharding-shutdown-region.timeout = 2m
          cluster-leave.timeout = 2m
          cluster-exiting.timeout = 2m
          cluster-exiting-done.timeout = 2m
        }
        """;

    private readonly ConcurrentQueue<(string Key, Deposit Deposit)> _booked = new();

    [Fact]
    public async Task Commands_that_a_leaving_node_has_not_answered_are_booked_in_order_elsewhere()
    {
        using var staying = await StartAsync(new(_booked), null);
        var broken = new Ledger(null);
        using var leaving = await StartAsync(broken, staying);
        await Cluster.UntilAsync(
            async () => (await RegionsAsync(staying)).Regions.Count == 2, () => "two regions");
        Deposit[] deposits =
            [.. Enumerable.Range(0, 3 * Accounts).Select(i => new Deposit($"{i % Accounts}", i))];

        await NodeOf(staying).PublishManyAsync("deposits", deposits);
        await Cluster.UntilAsync(() => Task.FromResult(broken.HasFailed), () => "a lost command");
        await leaving.StopAsync();

        await Cluster.UntilAsync(
            () => Task.FromResult(Booked().Count() >= deposits.Length),
            () => string.Join(", ", Booked()));
        Assert.Equal(ByAccount(deposits), ByAccount(Booked()));
        await staying.StopAsync();

        static IEnumerable<Deposit> ByAccount(IEnumerable<Deposit> all) =>
            all.OrderBy(deposit => deposit.Account, StringComparer.Ordinal);
    }

    private static async Task<IHost> StartAsync(Ledger ledger, IHost? seed)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Services.Configure<HostOptions>(
            options => options.ShutdownTimeout = TimeSpan.FromMinutes(5));
        builder.Services.AddSingleton<ILedger>(ledger).AddGossipNode();
        builder.Services.AddAkka("bank", akka => ShardingPage.Register(
            akka.ConfigureLoggers(logs => logs.ClearLoggers().AddLoggerFactory())
                .AddHocon(Patient, HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", 0)
                .WithClustering(new() { SplitBrainResolver = null }),
            new()
            {
                AllowInMemory = true,
                Listen = "127.0.0.1:0",
                Bootstrap = seed is null ? [] : [NodeOf(seed).Address!],
            }));
        var host = builder.Build();
        await host.StartAsync();
        var cluster = ClusterOf(host);
        cluster.Join(ClusterOf(seed ?? host).SelfAddress);
        await Cluster.UntilAsync(
            () => Task.FromResult(cluster.SelfMember.Status == Akka.Cluster.MemberStatus.Up),
            () => $"{cluster.SelfMember}");
        return host;
    }

    private static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    private static AkkaCluster ClusterOf(IHost host) =>
        AkkaCluster.Get(host.Services.GetRequiredService<ActorSystem>());

    private static Task<CurrentRegions> RegionsAsync(IHost host) =>
        host.Services.GetRequiredService<IRequiredActor<Account>>().ActorRef
            .Ask<CurrentRegions>(GetCurrentRegions.Instance, TimeSpan.FromMinutes(2));

    private IEnumerable<Deposit> Booked() =>
        _booked.DistinctBy(booking => booking.Key).Select(booking => booking.Deposit);

    /// <summary>Without a store, it fails, so that its entities neither book nor answer.</summary>
    private sealed class Ledger(ConcurrentQueue<(string, Deposit)>? store) : ILedger
    {
        private volatile bool _hasFailed;

        public bool HasFailed => _hasFailed;

        public Task AddIfAbsentAsync(string idempotencyKey, Deposit deposit)
        {
            if (store is null)
            {
                _hasFailed = true;
                throw new IOException("The ledger is not available.");
            }

            store.Enqueue((idempotencyKey, deposit));
            return Task.CompletedTask;
        }
    }
}
