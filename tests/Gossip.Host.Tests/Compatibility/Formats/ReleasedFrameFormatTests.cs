using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Wire;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>Pins the frames with direct messages, offered topics and the use of a key.</summary>
public sealed class ReleasedFrameFormatTests()
    : ReleasedFormat("frames", ReleaseLists.FirstWithSeats)
{
    private static readonly TopicRef Prices = TopicRef.Public(new("prices"));
    private static readonly TopicId Requests = CompanionTopics.RequestsOf(Prices.Id).Id;

    private readonly TopicTokens _tokens = new(new(1), new(2));

    private protected override Task<RecordedMessage[]> WriteSamplesAsync()
    {
        var list = PayloadCodec.Encode(
            [new("apple"u8.ToArray(), [new("to", "Zoë")]), new("pear"u8.ToArray())]);
        var batch = new GossipMessage.DirectMessages(
            Requests, First: 300, list, Received: 17, WantsAck: true);
        var acknowledgement = batch with { PayloadList = default, WantsAck = false };
        var subscribe = new GossipMessage.Subscribe(_tokens.TokenOf(Prices.Id));
        return Task.FromResult<RecordedMessage[]>(
        [
            Write(batch) with { Name = "direct messages" },
            Write(acknowledgement) with { Name = "direct acknowledgement" },
            .. from use in Enum.GetValues<KeyUse>()
               let ping = new GossipMessage.Ping(5) { KeyUse = use }
               select Write(ping) with { Name = $"ping {use}" },
            .. from scope in Enum.GetValues<TopicScope>()
               let offer = subscribe with { Offer = new(Prices.Name, scope) }
               select Write(offer) with { Name = $"offer {scope}" },
        ]);
    }

    private protected override Task<RecordedMessage> ReadAndRewriteAsync(RecordedMessage recorded)
    {
        _tokens.Learn(Requests);
        var result = MessageCodec.Decode(recorded.GetData(), _tokens, new GossipLimitOptions());
        return Task.FromResult(Write(Assert.IsType<DecodeResult.Read>(result).Message));
    }

    private RecordedMessage Write(GossipMessage message) =>
        RecordedMessage.Of(MessageCodec.Encode(message, _tokens));
}
