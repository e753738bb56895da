using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Protocol.Wire;
using Gossip.Tests.Releases;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>
/// Pins the frames with direct messages, offered topics, the use of a key and evidence of a fork.
/// </summary>
public sealed class ReleasedFrameFormatTests() : ReleasedFormat("frames")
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
        var evidence = new GossipMessage.ForkEvidence(
            Requests, CreateHeader(seq: 4, time: 9000), CreateHeader(seq: 7, time: 8000));
        return Task.FromResult<RecordedMessage[]>(
        [
            Write(batch) with { Name = "direct messages" },
            Write(acknowledgement) with { Name = "direct acknowledgement" },
            Write(evidence) with { Name = "fork evidence" },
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

    /// <summary>The codec does not check the signature.</summary>
    private static SignedHeader CreateHeader(byte seq, long time)
    {
        var author = Did.Parse("did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169");
        var payloads = EntryFormat.EncodePayloads([new("apple"u8.ToArray())]);
        var header = new Header
        {
            Network = "fixture",
            Topic = Requests,
            Log = new(author, 3, InvitationId.None),
            Seq = seq,
            Prev = new(Hash.Of("previous")),
            Clock = [],
            Time = time,
            PayloadCount = 1,
            PayloadBytes = payloads.Length,
            PayloadHash = Hash.OfBytes(payloads),
        };
        var bytes = EntryFormat.Encode(header);
        return new(header, EntryId.Of(bytes), bytes, Enumerable.Repeat(seq, 64).ToArray());
    }

    private RecordedMessage Write(GossipMessage message) =>
        RecordedMessage.Of(MessageCodec.Encode(message, _tokens));
}
