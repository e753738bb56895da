using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Akka.Hosting;
using Gossip.Actors.Hosting;
using Gossip.Benchmarks.Cluster;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using ZiggyCreatures.Caching.Fusion;
using static Gossip.FusionCache.Tests.CacheRig;

namespace Gossip.FusionCache.Tests;

/// <summary>The changes of a short job or of a fast sender arrive, or cause a warning.</summary>
[Row("G40")]
[Slow]
public sealed class SendingTests : IAsyncLifetime
{
    private const string NotPassedOn = "without having reached";

    private readonly CacheRig _rig = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_job_that_is_only_disposed_of_sends_its_removal(bool starts, bool usesNode)
    {
        var address = Ports.FindAddress();
        var web = _rig.Build(LoopbackHosts.OptionsOf(address));
        web.Hold("removed", "kept");
        await web.Host.StartAsync();
        var job = _rig.Build(LoopbackHosts.OptionsOf(Ports.FindAddress(), address));
        await (starts ? job.Host.StartAsync() : Task.CompletedTask);

        await job.Cache.RemoveAsync("removed", new FusionCacheEntryOptions());
        if (usesNode)
        {
            // The container now disposes of the node before the cache.
            Assert.NotNull(job.Node);
        }

        await _rig.DisposeOfAsync(job);

        await web.UntilGoneAsync("removed");
        Assert.True(web.Has("kept"));
        Assert.Empty(job.Logs.With(NotPassedOn));
    }

    [Fact]
    public async Task The_setup_of_an_actor_system_can_use_the_cache()
    {
        var address = Ports.FindAddress();
        var web = _rig.Build(LoopbackHosts.OptionsOf(address));
        web.Hold("removed", "kept");
        await web.Host.StartAsync();
        var builder = LoopbackHosts.CreateBuilder();
        builder.Services.AddFusionCache().WithGossipBackplane();
        builder.Services.AddGossipNode().AddAkka("shop", (akka, services) =>
        {
            services.GetRequiredService<IFusionCache>().Remove("removed");
            akka.WithGossip(LoopbackHosts.OptionsOf(Ports.FindAddress(), address));
        });
        using var host = builder.Build();

        await host.StartAsync();

        await web.UntilGoneAsync("removed");
        await host.StopAsync();
        Assert.True(web.Has("kept"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_job_that_is_disposed_of_while_it_is_cut_off_warns_once(bool starts)
    {
        var job = _rig.Build("b");
        await (starts ? job.Host.StartAsync() : Task.CompletedTask);

        await job.Cache.RemoveAsync("removed");
        await _rig.DisposeOfAsync(job);

        Assert.Single(job.Logs.With(NotPassedOn));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task A_job_that_has_lost_its_connection_warns(bool isCut, int warnings)
    {
        _rig.MemberWait = TimeSpan.FromMinutes(1);
        _rig.Adjust = options => isCut ? options : WithPatientLinks(options);
        var (_, job) = await _rig.StartPairAsync();
        await (isCut ? _rig.CutAsync() : Task.CompletedTask);

        await job.Cache.RemoveAsync("removed");
        await job.Host.StopAsync();
        await _rig.DisposeOfAsync(job);

        Assert.Equal(warnings, job.Logs.With(NotPassedOn).Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_silent_instance_counts_as_running_unless_it_has_left(bool hasLeft)
    {
        var time = new FakeTimeProvider();
        var ledger = new SenderLedger(time);
        ledger.Record("node", new("channel", "sender", Before: 0, hasLeft, []));

        time.Advance(2 * Keep);
        ledger.ForgetSilent(Keep);

        Assert.Equal((false, !hasLeft), (ledger.Knows("sender"), ledger.HasRunning));
    }

    [Fact]
    public async Task A_host_starts_although_its_node_could_not_start_for_an_early_change()
    {
        var (address, taken) = (Ports.FindAddress(), Ports.FindAddress());
        var web = _rig.Build(LoopbackHosts.OptionsOf(address));
        web.Hold("removed");
        await web.Host.StartAsync();
        var next = _rig.Build(LoopbackHosts.OptionsOf(taken, address));
        using (var obstacle = new TcpListener(IPEndPoint.Parse(taken)))
        {
            obstacle.Start();
            await next.Cache.RemoveAsync("removed");
            Assert.Single(next.Logs.With("the node has not started"));
        }

        await next.Host.StartAsync();

        await web.UntilGoneAsync("removed");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_job_that_can_be_no_member_warns_if_it_expects_a_peer(bool expectsPeer)
    {
        var job = _rig.Build(
            LoopbackHosts.OptionsOf(listen: null, expectsPeer ? [Ports.FindAddress()] : []));
        await job.Host.StartAsync();

        await job.Cache.RemoveAsync("removed");
        await job.Host.StopAsync();
        await _rig.DisposeOfAsync(job);

        Assert.Equal(expectsPeer ? 1 : 0, job.Logs.With(NotPassedOn).Length);
    }

    [Fact]
    public async Task Awaited_calls_wait_for_a_link_that_is_slower_than_they_are()
    {
        var outward = new ShapedLine(bytesPerSecond: 1_000_000, TimeSpan.Zero);
        using var link = new ShapingProxy(outward, new(1_000_000, TimeSpan.Zero));
        var receiver = _rig.Build(
            LoopbackHosts.OptionsOf($"{link.Node}") with { Advertise = link.Address });
        var sender = _rig.Build(LoopbackHosts.OptionsOf(Ports.FindAddress(), link.Address) with
        {
            // Nothing listens at this address, so there is no way around the link.
            Advertise = Ports.FindAddress(),
            Retention = new() { MemoryKeep = Keep, MemoryTopicBytesMax = 4 * 1024 * 1024 },
        });
        await receiver.Host.StartAsync();
        await sender.Host.StartAsync();
        await DeliverAsync(sender, receiver);
        receiver.Hold("kept");

        // The long keys are twice the sender's quota, and the short ones queue up behind them.
        var keys = Enumerable.Range(0, 100).Select(_ => RandomNumberGenerator.GetHexString(80_000))
            .Concat(Enumerable.Repeat("short", NotificationSender.WaitingMax / 10));
        foreach (var key in keys)
        {
            await sender.Cache.RemoveAsync(key);
        }

        Assert.True(outward.Bytes > 5_000_000, $"Only {outward.Bytes} bytes have been sent.");
        await DeliverAsync(sender, receiver);
        Assert.True(receiver.Has("kept"));
    }
}
