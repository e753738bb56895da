using System.Net.Sockets;
using System.Text;
using Gossip.Host.Node;
using Gossip.Host.Tests.Api;
using Gossip.Host.Tests.Configuration.Keys;
using Gossip.Tests;

namespace Gossip.Host.Tests.Node;

/// <summary>The API and the node share one stop timeout, which is 10 seconds here.</summary>
[Row("G27")]
public sealed class StopBudgetTests
{
    [Fact]
    public async Task A_stalled_upload_neither_keeps_the_node_from_stopping_nor_extends_its_time()
    {
        var nodeTime = new Bench.RecordingTime();
        await using var rig = await ApiRig.StartAsync(new(), nodeTime: nodeTime);
        using var socket = await rig.ConnectAsync();
        using var reader = new StreamReader(new NetworkStream(socket));
        await socket.SendAsync(Encoding.ASCII.GetBytes(
            "POST /topics/news/entries HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n"
            + "Content-Type: application/octet-stream\r\nExpect: 100-continue\r\n\r\n"));
        Assert.Contains("100 Continue", await reader.ReadLineAsync());

        var stopped = NodeProcess.StopAsync(rig.Node, rig.Server, new HaltingTime());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Task.Delay(GossipProcess.Deadline, TimeProvider.System, rig.Node.Stopping));
        socket.Close();
        Assert.True(await stopped);

        // The stage intake had all of its time, and the later deadlines were shortened by its use.
        var plan = rig.Node.Lifecycle.Plan;
        Assert.True(nodeTime.Saw(plan.Flush));
        Assert.False(nodeTime.Saw(plan.Evacuation) || nodeTime.Saw(plan.Deadline));
    }

    /// <summary>Lets two seconds pass as soon as somebody waits for them, and no more.</summary>
    private sealed class HaltingTime : TimeProvider
    {
        public override ITimer CreateTimer(
            TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var due = dueTime > TimeSpan.FromSeconds(2) ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
            return base.CreateTimer(callback, state, due, period);
        }
    }
}
