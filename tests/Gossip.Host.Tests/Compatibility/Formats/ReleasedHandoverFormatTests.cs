using Gossip.Actors;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Tests;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>
/// Pins the messages with which MQTT listeners hand a session over. The order tokens of the answer
/// are empty here, because they depend on the node's key. HandoverUpgradeTests exchanges real ones.
/// </summary>
[Slow]
public sealed class ReleasedHandoverFormatTests() : ReleasedFormat("mqtt-handovers")
{
    private protected override async Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var request = new HandoverRequest(
            From: long.MinValue, Id: 2, To: [3, -4], new(Name: "plant/1", Id: "Zoë"), Rank: 5);
        var deadline = new DateTimeOffset(2040, 1, 2, 3, 4, 5, TimeSpan.Zero);
        var disconnect = request with { OperatorDeadline = deadline };
        return
        [
            await WriteAsync(request) with { Name = "request" },
            await WriteAsync(request with { Client = null }) with { Name = "catch-up" },
            await WriteAsync(disconnect) with { Name = "disconnect" },
            await WriteAsync(new HandoverAnswer(From: 3, Id: 2, To: 1)) with { Name = "answer" },
        ];
    }

    private protected override async Task<RecordedMessage> ReadAndRewriteAsync(
        RecordedMessage recorded)
    {
        await using var rig = await ClientsTopicRig.StartWithAsync(recorded);
        using var stop = new CancellationTokenSource(GossipProcess.Deadline);
        var read = new TaskCompletionSource<HandoverMessage>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = OpenChannel(rig).ReadAsync((first, _) => read.SetResult(first), stop.Token);
        var message = await read.Task.WaitAsync(stop.Token);
        await StopAsync(reading, stop);
        return await WriteAsync(message);
    }

    private static async Task<RecordedMessage> WriteAsync(HandoverMessage message)
    {
        await using var rig = await ClientsTopicRig.StartAsync();
        using var stop = new CancellationTokenSource(GossipProcess.Deadline);
        var channel = OpenChannel(rig);
        channel.Send(message);
        var writing = channel.WriteAsync(stop.Token);
        var written = await rig.ReadFirstMessageAsync(stop.Token);
        await StopAsync(writing, stop);
        return written;
    }

    private static HandoverChannel OpenChannel(ClientsTopicRig rig) =>
        new(rig.Context, rig.Topic, rig.Topic, StartAt.Beginning);

    private static async Task StopAsync(Task loop, CancellationTokenSource stop)
    {
        await stop.CancelAsync();
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
