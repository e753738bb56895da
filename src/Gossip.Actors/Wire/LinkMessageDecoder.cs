using System.Buffers.Binary;
using System.Text;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Wire;

/// <summary>Decodes the messages about the link itself, and the topic tokens in others.</summary>
internal static class LinkMessageDecoder
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    public static GossipMessage.Hello Hello(ReadOnlyMemory<byte> body)
    {
        var (version, frameBytesMax, instance) = (0UL, 0UL, 0UL);
        ReadOnlyMemory<byte> network = default, key = default, nonce = default, address = default;
        ReadOnlyMemory<byte> region = default, name = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Hello.VersionFieldNumber:
                    version = reader.Varint;
                    break;
                case Proto.Hello.NetworkFieldNumber:
                    network = reader.Bytes;
                    break;
                case Proto.Hello.KeyFieldNumber:
                    key = reader.Bytes;
                    break;
                case Proto.Hello.InstanceFieldNumber:
                    instance = reader.Fixed64;
                    break;
                case Proto.Hello.NonceFieldNumber:
                    nonce = reader.Bytes;
                    break;
                case Proto.Hello.ListenAddressFieldNumber:
                    address = reader.Bytes;
                    break;
                case Proto.Hello.FrameBytesMaxFieldNumber:
                    frameBytesMax = reader.Varint;
                    break;
                case Proto.Hello.RegionFieldNumber:
                    region = reader.Bytes;
                    break;
                case Proto.Hello.NameFieldNumber:
                    name = reader.Bytes;
                    break;
            }
        }

        // Every release sets the first flag. Release 0.6.0 adds the second, and sends no level.
        var isRelease = IsSet(Proto.Hello.TracesEntriesFieldNumber);
        var level = Math.Max(
            (uint)Math.Min(NumberIn(body, Proto.Hello.LevelFieldNumber), uint.MaxValue),
            isRelease && IsSet(Proto.Hello.ReadsForkEvidenceFieldNumber) ? 1u : 0u);
        return new(
            checked((int)version),
            Text(network, ProtocolLimits.NetworkBytesMax),
            Did.FromKey(key.Span),
            instance,
            nonce.Length == 16
                ? new(BinaryPrimitives.ReadUInt128BigEndian(nonce.Span))
                : throw new FormatException($"A nonce must have 16 bytes, not {nonce.Length}."),
            AddressIn(address),
            frameBytesMax is >= WireLimits.FrameBytesMin and <= int.MaxValue
                ? (int)frameBytesMax
                : throw new FormatException(
                    $"A peer must accept frames of at least {WireLimits.FrameBytesMin} bytes, not "
                    + $"{frameBytesMax}."))
        {
            Time = TimeIn(body, Proto.Hello.TimeMsFieldNumber),
            Level = level,
            IsOutdated = isRelease && level == 0,
            TakesCompressed = IsSet(Proto.Hello.TakesCompressedFieldNumber),
            ExchangesPeers = IsSet(Proto.Hello.ExchangesPeersFieldNumber),
            HasGroups = IsSet(Proto.Hello.HasGroupsFieldNumber),
            HasNoDisk = IsSet(Proto.Hello.HasNoDiskFieldNumber),
            JoinsMemberTopics = IsSet(Proto.Hello.JoinsMemberTopicsFieldNumber),
            Region = Text(region, ProtocolLimits.RegionBytesMax),
            Name = NodeName.Read(name.Span),
        };

        bool IsSet(int field) => NumberIn(body, field) != 0;
    }

    /// <summary>Empty if it is none: people read it in their terminals.</summary>
    private static string AddressIn(ReadOnlyMemory<byte> bytes) =>
        Text(bytes, ProtocolLimits.AddressBytesMax) is var text && PeerRecord.IsAddress(text)
            ? text
            : "";

    /// <summary>Decodes a goodbye. A code that is unknown here still ends the session.</summary>
    public static GossipMessage.Goodbye Goodbye(ReadOnlyMemory<byte> body)
    {
        var code = 0UL;
        ReadOnlyMemory<byte> reason = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Goodbye.CodeFieldNumber:
                    code = reader.Varint;
                    break;
                case Proto.Goodbye.ReasonFieldNumber:
                    reason = reader.Bytes;
                    break;
            }
        }

        return new(
            code <= int.MaxValue && Enum.IsDefined((GoodbyeCode)code)
                ? (GoodbyeCode)code
                : GoodbyeCode.None,
            Text(reason, WireLimits.ReasonBytesMax));
    }

    public static GossipMessage.Ping Ping(ReadOnlyMemory<byte> body) => new(Token(body))
    {
        Time = TimeIn(body, Proto.Ping.TimeMsFieldNumber),
        KeyUse = NumberIn(body, Proto.Ping.KeyUseFieldNumber)
            is var use and <= (ulong)KeyUse.Exclusive
                ? (KeyUse)use
                : KeyUse.NotGiven,
    };

    public static GossipMessage.Pong Pong(ReadOnlyMemory<byte> body) => new(Token(body))
    {
        Time = TimeIn(body, Proto.Pong.TimeMsFieldNumber),
        Stage = NumberIn(body, Proto.Pong.CatchUpStageFieldNumber)
            is var stage and <= (ulong)CatchUpStage.Receiving
                ? (CatchUpStage)stage
                : CatchUpStage.Searching,
    };

    /// <summary>
    /// Reads the offer in a subscription. One that this release would not make is ignored, so that
    /// a later release can offer other topics.
    /// </summary>
    public static TopicOffer? OfferIn(ReadOnlyMemory<byte> body)
    {
        ReadOnlyMemory<byte> bytes = default;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            bytes = reader.Field == Proto.Subscribe.NameFieldNumber ? reader.Bytes : bytes;
        }

        if (bytes.Length is 0 or > TopicName.BytesMax)
        {
            return null;
        }

        var name = Encoding.UTF8.GetString(bytes.Span);
        var scope = NumberIn(body, Proto.Subscribe.ScopeFieldNumber);
        return TopicName.Refusal(name) is null && TopicOffer.IsOffered(new(name))
            && scope <= (ulong)TopicScope.Cluster
                ? new(new(name), (TopicScope)scope)
                : null;
    }

    /// <summary>Reads the sender's time. One that is no date counts as not given.</summary>
    private static long TimeIn(ReadOnlyMemory<byte> body, int field) =>
        NumberIn(body, field) is var time && time <= ProtocolLimits.TimeMax ? (long)time : 0;

    private static ulong NumberIn(ReadOnlyMemory<byte> body, int field)
    {
        var number = 0UL;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            number = reader.Field == field ? reader.Varint : number;
        }

        return number;
    }

    /// <summary>Reads the number in a ping or a pong.</summary>
    public static ulong Token(ReadOnlyMemory<byte> body)
    {
        var token = 0UL;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            token = reader.Field == Proto.Ping.TokenFieldNumber ? reader.Fixed64 : token;
        }

        return token;
    }

    public static GossipMessage.PeersRequest PeersRequest(ReadOnlyMemory<byte> body)
    {
        var (from, isOlder) = (0UL, false);
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PeersRequest.FromFieldNumber:
                    from = reader.Varint;
                    break;
                case Proto.PeersRequest.OlderFieldNumber:
                    isOlder = reader.Varint != 0;
                    break;
            }
        }

        return new(checked((long)from), isOlder);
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
