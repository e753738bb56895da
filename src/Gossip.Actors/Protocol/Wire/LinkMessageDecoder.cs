using System.Buffers.Binary;
using System.Text;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Decodes the messages about the link itself, and the topic tokens in others.</summary>
internal static class LinkMessageDecoder
{
    /// <summary>A hello has under 40 fields. The rest is for those of later releases.</summary>
    private const int FieldsMax = 128;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    public static GossipMessage.Hello Hello(ReadOnlyMemory<byte> body)
    {
        var hello = ProtobufFieldBudget.Parse<Proto.Hello>(body, FieldsMax);

        // Every release sets the first flag. Release 0.6.0 adds the second, and sends no level.
        var isRelease = hello.TracesEntries;
        var level = Math.Max(hello.Level, isRelease && hello.ReadsForkEvidence ? 1u : 0u);
        var (nonce, frameBytesMax) = (hello.Nonce, hello.FrameBytesMax);
        return new(
            checked((int)hello.Version),
            Text(hello.Network.Memory, ProtocolLimits.NetworkBytesMax),
            Did.FromKey(hello.Key.Span),
            hello.Instance,
            nonce.Length == 16
                ? new(BinaryPrimitives.ReadUInt128BigEndian(nonce.Span))
                : throw new FormatException($"A nonce must have 16 bytes, not {nonce.Length}."),
            AddressIn(hello.ListenAddress.Memory),
            frameBytesMax is >= WireLimits.FrameBytesMin and <= int.MaxValue
                ? (int)frameBytesMax
                : throw new FormatException(
                    $"A peer must accept frames of at least {WireLimits.FrameBytesMin} bytes, not "
                    + $"{frameBytesMax}."))
        {
            Time = Time(hello.TimeMs),
            Level = level,
            IsOutdated = isRelease && level == 0,
            TakesCompressed = hello.TakesCompressed,
            ExchangesPeers = hello.ExchangesPeers,
            HasGroups = hello.HasGroups,
            HasNoDisk = hello.HasNoDisk,
            JoinsMemberTopics = hello.JoinsMemberTopics,
            Application = hello.Application,
            Region = Text(hello.Region.Memory, ProtocolLimits.RegionBytesMax),
            Name = NodeName.Read(hello.Name.Span),
        };
    }

    /// <summary>Empty if it is none: people read it in their terminals.</summary>
    private static string AddressIn(ReadOnlyMemory<byte> bytes) =>
        Text(bytes, ProtocolLimits.AddressBytesMax) is var text && PeerRecord.IsAddress(text)
            ? text
            : "";

    /// <summary>Decodes a goodbye. A code that is unknown here still ends the session.</summary>
    public static GossipMessage.Goodbye Goodbye(ReadOnlyMemory<byte> body)
    {
        var goodbye = ProtobufFieldBudget.Parse<Proto.Goodbye>(body, FieldsMax);
        return new(
            goodbye.Code <= int.MaxValue && Enum.IsDefined((GoodbyeCode)goodbye.Code)
                ? (GoodbyeCode)goodbye.Code
                : GoodbyeCode.None,
            Text(goodbye.Reason.Memory, WireLimits.ReasonBytesMax));
    }

    public static GossipMessage.Ping Ping(ReadOnlyMemory<byte> body)
    {
        var ping = ProtobufFieldBudget.Parse<Proto.Ping>(body, FieldsMax);
        return new(ping.Token)
        {
            Time = Time(ping.TimeMs),
            KeyUse = ping.KeyUse <= (uint)KeyUse.Exclusive ? (KeyUse)ping.KeyUse : KeyUse.NotGiven,
        };
    }

    public static GossipMessage.Pong Pong(ReadOnlyMemory<byte> body)
    {
        var pong = ProtobufFieldBudget.Parse<Proto.Pong>(body, FieldsMax);
        return new(pong.Token)
        {
            Time = Time(pong.TimeMs),
            Stage = pong.CatchUpStage <= (uint)CatchUpStage.Receiving
                ? (CatchUpStage)pong.CatchUpStage
                : CatchUpStage.Searching,
        };
    }

    public static GossipMessage.Subscribe Subscribe(ReadOnlyMemory<byte> body)
    {
        var subscribe = ProtobufFieldBudget.Parse<Proto.Subscribe>(body, FieldsMax);
        return new(Topic(body))
        {
            Limits = LimitFormat.Decode(subscribe.Limits),
            Offer = OfferIn(subscribe),
        };
    }

    /// <summary>
    /// Reads the offer in a subscription. One that this release would not make is ignored, so that
    /// a later release can offer other topics.
    /// </summary>
    private static TopicOffer? OfferIn(Proto.Subscribe subscribe)
    {
        if (subscribe.Name.Length is 0 or > TopicName.BytesMax)
        {
            return null;
        }

        var name = subscribe.Name.ToStringUtf8();
        return TopicName.Refusal(name) is null && TopicOffer.IsOffered(new(name))
            && subscribe.Scope <= (uint)TopicScope.Cluster
                ? new(new(name), (TopicScope)subscribe.Scope)
                {
                    Latest = subscribe.Latest is { } terms ? LimitFormat.Decode(terms) : null,
                }
                : null;
    }

    /// <summary>Reads the sender's time. One that is no date counts as not given.</summary>
    private static long Time(ulong time) => time <= ProtocolLimits.TimeMax ? (long)time : 0;

    public static GossipMessage.PeersRequest PeersRequest(ReadOnlyMemory<byte> body)
    {
        var request = ProtobufFieldBudget.Parse<Proto.PeersRequest>(body, FieldsMax);
        return new(checked((long)request.From), request.Older);
    }

    /// <summary>
    /// Reads the topic's token on this link: the first field of every message about a topic.
    /// </summary>
    public static TopicToken Topic(ReadOnlyMemory<byte> body)
    {
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            if (reader.Field == Proto.Subscribe.TopicFieldNumber)
            {
                return new(Hash.Read(reader.Bytes.Span));
            }
        }

        throw new FormatException("A message names no topic.");
    }

    /// <summary>Reads a text as strict UTF-8.</summary>
    /// <exception cref="FormatException">It is none, or too long.</exception>
    public static string Text(ReadOnlyMemory<byte> bytes, int bytesMax)
    {
        if (bytes.Length > bytesMax)
        {
            throw new FormatException(
                $"A text has {bytes.Length} bytes, but the limit is {bytesMax}.");
        }

        try
        {
            return StrictUtf8.GetString(bytes.Span);
        }
        catch (DecoderFallbackException e)
        {
            throw new FormatException("A text is not UTF-8.", e);
        }
    }
}
