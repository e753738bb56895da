using Gossip.AspNetCore.SignalR.Messages;
using Gossip.Tests.Releases;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>Pins the messages of the SignalR backplane.</summary>
public sealed class ReleasedSignalRFormatTests() : ReleasedFormat("signalr")
{
    private const string Hub = "Shop.ChatHub";

    /// <summary>The length of the second form needs two bytes.</summary>
    private static readonly HubPayload Forms =
        new([new("json", "{}"u8.ToArray()), new("messagepack", new byte[130])]);

    private static (string Name, BackplaneMessage Message)[] Samples =>
    [
        ("heartbeat", new Heartbeat()),
        ("goodbye", new Goodbye()),
        ("probe", new Probe(Run: 5)),
        ("probe answer", new ProbeAnswer(Run: 6, TimeSpan.FromSeconds(7))),
        ("cancellation", new Cancellation("call-1")),
        ("part", new Part(Offset: 8, TotalBytes: 900, "abc"u8.ToArray())),
        ("pace report", new PaceReport(Run: 9, Hub, Audience.Users(["Ada"]), PauseBytes: 70_000)),
        ("reply with other runs", new Reply("call-4", ReplyKind.Done) { OtherRuns = [10, -11] }),
        ("reply of a new run", new Reply("call-5", ReplyKind.Done) { MayLackInstances = true }),
        .. from kind in Enum.GetValues<AudienceKind>()
           let audience = new Audience(kind, Names: ["Zoë", "Ada"], Excluded: ["connection-1"])
           select ($"delivery {kind}", new Delivery(Hub, audience, Forms)),
        .. from kind in Enum.GetValues<CallKind>()
           let request = new Request("call-2", kind, Hub, "connection-2")
           select ($"request {kind}", request with { Group = "room", Message = Forms }),
        .. from kind in Enum.GetValues<ReplyKind>()
           select ($"reply {kind}", new Reply("call-3", kind) { Error = "failed", Result = Forms }),
    ];

    [Fact]
    public void Every_kind_of_message_has_a_sample()
    {
        var kinds = typeof(BackplaneMessage).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(BackplaneMessage)));

        var withoutSample = kinds.Except(Samples.Select(sample => sample.Message.GetType()));

        Assert.Equal([typeof(UnknownMessage)], withoutSample);
    }

    private protected override Task<RecordedMessage[]> WriteSamplesAsync() =>
        Task.FromResult(Array.ConvertAll(Samples, WriteSample));

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        var (envelope, message) = Assert.NotNull(MessageFormat.TryDecode(recorded.GetData()));
        return Task.FromResult(Write(envelope, message));
    }

    private static RecordedMessage WriteSample((string Name, BackplaneMessage Message) sample)
    {
        var envelope = new SenderEnvelope(
            Run: -2, Time: TimeSpan.FromSeconds(90), Count: 300,
            PreviousTime: TimeSpan.FromSeconds(80), IsCounted: sample.Message is Delivery);
        return Write(envelope, sample.Message) with { Name = sample.Name };
    }

    private static RecordedMessage Write(SenderEnvelope envelope, BackplaneMessage message)
    {
        var encoded = MessageFormat.Encode(message);
        MessageFormat.WriteEnvelope(encoded, envelope);
        var topic = new GossipBackplaneOptions().ValidateAndGetTopic("Shop.Web");
        return RecordedMessage.Of(encoded) with { Topic = topic };
    }
}
