using System.Collections.Immutable;
using Field = Gossip.Actors.Protocol.Wire.Proto.Frame.MessageOneofCase;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>
/// Decodes one frame into a message. What the sender itself states (log digests, wants, a hello) is
/// whole or refused; of what it relays (entries, headers, proofs) only the bad items are dropped.
/// </summary>
internal sealed class MessageDecoder(
    TopicTokens? names, GossipLimitOptions sizes, bool takesCompressed)
{
    private readonly RelayedItemDecoder _items = new();
    private int _rowsLeft = WireLimits.RowsMax;
    private int _headersLeft = WireLimits.HeadersMax;

    public DecodeResult Decode(ReadOnlyMemory<byte> frame)
    {
        if (frame.Length > sizes.FrameBytesMax)
        {
            return Refuse(
                RefusalCode.FrameTooLarge,
                $"the frame has {frame.Length} bytes, but the limit is {sizes.FrameBytesMax}");
        }

        try
        {
            var (kind, body) = Open(Unpack(frame));
            return kind == Field.None
                ? Refuse(RefusalCode.MessageUnexpected, "a message of an unknown kind")
                : Read(kind, body);
        }
        catch (UnnamedTopicException e)
        {
            return Refuse(e.Code, e.Message);
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            return Refuse(RefusalCode.FrameMalformed, e.Message);
        }
    }

    /// <summary>Opens a compressed frame; refuses it before the hello has allowed it.</summary>
    private ReadOnlyMemory<byte> Unpack(ReadOnlyMemory<byte> frame) =>
        !CompressedFrame.IsOne(frame) ? frame
        : takesCompressed && names is not null
        ? CompressedFrame.Open(frame, sizes.FrameBytesMax)
        : throw new FormatException(
            "The frame is compressed, but this node does not accept compression.");

    /// <summary>Finds the one message of a frame; refuses a second, skips other fields.</summary>
    private static (Field Kind, ReadOnlyMemory<byte> Body) Open(ReadOnlyMemory<byte> frame)
    {
        if (frame.IsEmpty)
        {
            throw new FormatException("The frame is empty.");
        }

        var kind = Field.None;
        ReadOnlyMemory<byte> body = default;
        var reader = new ProtobufReader(frame);
        while (reader.Next())
        {
            if (reader.Field is not ((>= (int)Field.Hello and <= (int)Field.AntiEntropy)
                or (int)Field.ErasureRequest or (int)Field.ErasureResponse
                or (>= (int)Field.GroupReport and <= (int)Field.ForkEvidence)
                or (int)Field.PeersRequest or (int)Field.PeersResponse
                or (>= (int)Field.Graft and <= (int)Field.PolicyOffer)))
            {
                continue;
            }

            if (kind != Field.None)
            {
                throw new FormatException("The frame contains more than one message.");
            }

            (kind, body) = ((Field)reader.Field, reader.Bytes);
        }

        return (kind, body);
    }

    private DecodeResult.Read Read(Field kind, ReadOnlyMemory<byte> body)
    {
        GossipMessage message = kind switch
        {
            Field.Hello => LinkMessageDecoder.Hello(body),
            Field.Goodbye => LinkMessageDecoder.Goodbye(body),
            Field.Ping => LinkMessageDecoder.Ping(body),
            Field.Pong => LinkMessageDecoder.Pong(body),
            Field.Subscribe => LinkMessageDecoder.Subscribe(body),
            Field.Unsubscribe => new GossipMessage.Unsubscribe(LinkMessageDecoder.Topic(body)),
            Field.Announcement => Announcement(body),
            Field.PullRequest => PullRequest(body),
            Field.PullResponse => PullResponse(body),
            Field.ErasureRequest => ErasureFormat.Request(Resolve(body), body),
            Field.ErasureResponse => ErasureFormat.Response(Resolve(body), body, _items),
            Field.Heads => Heads(body),
            Field.Graft => new GossipMessage.Graft(Resolve(body)),
            Field.Prune => new GossipMessage.Prune(
                Resolve(body), MeshControlDecoder.Backoff(body)),
            Field.Choke => new GossipMessage.Choke(
                Resolve(body), MeshControlDecoder.Logs(body)),
            Field.Unchoke => new GossipMessage.Unchoke(
                Resolve(body), MeshControlDecoder.Logs(body)),
            Field.PeersRequest => LinkMessageDecoder.PeersRequest(body),
            Field.PeersResponse => PeersResponse(body),
            Field.PeerRemovals => PeerRemovalFormat.Decode(body),
            Field.LogClaim => RollbackFormat.DecodeClaim(Resolve(body), body),
            Field.LogVerdict => RollbackFormat.DecodeVerdict(Resolve(body), body),
            Field.ReturnedEntries => RollbackFormat.DecodeEntries(Resolve(body), body, _items),
            Field.ForkEvidence => RollbackFormat.DecodeEvidence(Resolve(body), body),
            Field.DirectMessages => DirectMessagesFormat.Decode(Resolve(body), body),
            Field.EntryQuery => EntryTraceFormat.Query(Resolve(body), body),
            Field.EntryReport => EntryTraceFormat.Report(Resolve(body), body),
            Field.PolicyOffer => PolicyOffer(body),
            Field.GroupReport => GroupReportFormat.Decode(Resolve(body), body),
            _ => AntiEntropy(body),
        };
        return new(message, _items.Dropped);
    }

    private GossipMessage.Announcement Announcement(ReadOnlyMemory<byte> body)
    {
        var topic = Resolve(body);
        var entries = ImmutableArray.CreateBuilder<Entry>();
        var proofs = ImmutableArray.CreateBuilder<ClosureProof>();
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.Announcement.EntriesFieldNumber:
                    _items.TakeEntry(reader.Bytes, entries, topic);
                    break;
                case Proto.Announcement.ProofsFieldNumber:
                    _items.TakeProof(reader.Bytes, proofs);
                    break;
            }
        }

        return new(topic, entries.DrainToImmutable(), proofs.DrainToImmutable());
    }

    private GossipMessage.PolicyOffer PolicyOffer(ReadOnlyMemory<byte> body)
    {
        var entries = ImmutableArray.CreateBuilder<Entry>();
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            if (reader.Field == Proto.PolicyOffer.EntriesFieldNumber)
            {
                _items.TakeEntry(reader.Bytes, entries);
            }
        }

        return entries.Count > 0
            ? new(entries.DrainToImmutable())
            : throw new FormatException("A policy offer has no entry.");
    }

    private GossipMessage.PullRequest PullRequest(ReadOnlyMemory<byte> body)
    {
        var topic = Resolve(body);
        var (request, bytesMax) = (0L, 0);
        var wantsAges = false;
        var reader = new ProtobufReader(body);
        var count = reader.Count(Proto.PullRequest.WantsFieldNumber);
        if (count > WireLimits.WantsMax)
        {
            throw new FormatException(
                $"A request has {count} wants, but the limit is {WireLimits.WantsMax}.");
        }

        var wants = ImmutableArray.CreateBuilder<WantedEntries>(count);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PullRequest.RequestFieldNumber:
                    request = checked((long)reader.Varint);
                    break;
                case Proto.PullRequest.BytesMaxFieldNumber:
                    bytesMax = (int)Math.Min(reader.Varint, int.MaxValue);
                    break;
                case Proto.PullRequest.WantsAgesFieldNumber:
                    wantsAges = reader.Varint != 0;
                    break;
                case Proto.PullRequest.WantsFieldNumber:
                    wants.Add(RowDecoder.Want(reader.Bytes, ref _headersLeft));
                    break;
            }
        }

        return new(topic, request, wants.DrainToImmutable())
        {
            BytesMax = bytesMax,
            WantsAges = wantsAges,
            WantsStartsWithin =
                LimitFormat.LimitsIn(body, Proto.PullRequest.StartsWithinFieldNumber),
        };
    }

    private GossipMessage.PullResponse PullResponse(ReadOnlyMemory<byte> body)
    {
        var topic = Resolve(body);
        var request = 0L;
        var entries = ImmutableArray.CreateBuilder<Entry>();
        var headers = ImmutableArray.CreateBuilder<SignedHeader>();
        var proofs = ImmutableArray.CreateBuilder<ClosureProof>();
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PullResponse.RequestFieldNumber:
                    request = checked((long)reader.Varint);
                    break;
                case Proto.PullResponse.EntriesFieldNumber:
                    _items.TakeEntry(reader.Bytes, entries);
                    break;
                case Proto.PullResponse.HeadersFieldNumber:
                    _items.TakeHeader(reader.Bytes, headers);
                    break;
                case Proto.PullResponse.ProofsFieldNumber:
                    _items.TakeProof(reader.Bytes, proofs);
                    break;
            }
        }

        var page = entries.DrainToImmutable();
        return new(topic, request, page, headers.DrainToImmutable(), proofs.DrainToImmutable())
        {
            Ages = EntryAgeFormat.Read(body, page),
            Starts = LimitFormat.StartsIn(body),
        };
    }

    private GossipMessage.Heads Heads(ReadOnlyMemory<byte> body)
    {
        var (topic, isReceipt, awaitsHeads) = (Resolve(body), false, false);
        var isQuery = false;
        var reader = new ProtobufReader(body);
        while (reader.Next())
        {
            if (reader.Field == Proto.Heads.IsReceiptFieldNumber)
            {
                isReceipt = reader.Varint != 0;
            }
            else if (reader.Field == Proto.Heads.AwaitsHeadsFieldNumber)
            {
                awaitsHeads = reader.Varint != 0;
            }
            else if (reader.Field == Proto.Heads.IsQueryFieldNumber)
            {
                isQuery = reader.Varint != 0;
            }
        }

        var rows = RowDecoder.Rows(body, Proto.Heads.RowsFieldNumber, ref _rowsLeft);
        return new(topic, rows)
        {
            IsReceipt = isReceipt,
            AwaitsHeads = awaitsHeads,
            IsQuery = isQuery,
        };
    }

    private GossipMessage.PeersResponse PeersResponse(ReadOnlyMemory<byte> body)
    {
        var (from, through) = (0UL, 0UL);
        var reader = new ProtobufReader(body);
        var count = reader.Count(Proto.PeersResponse.PeersFieldNumber);
        if (count > WireLimits.PeersMax)
        {
            throw new FormatException(
                $"An answer lists {count} peers, but the limit is {WireLimits.PeersMax}.");
        }

        var peers = ImmutableArray.CreateBuilder<PeerRecord>(count);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.PeersResponse.FromFieldNumber:
                    from = reader.Varint;
                    break;
                case Proto.PeersResponse.ThroughFieldNumber:
                    through = reader.Varint;
                    break;
                case Proto.PeersResponse.PeersFieldNumber:
                    _items.TakePeer(reader.Bytes, peers);
                    break;
            }
        }

        return new(checked((long)from), checked((long)through), peers.DrainToImmutable());
    }

    private GossipMessage.AntiEntropy AntiEntropy(ReadOnlyMemory<byte> body)
    {
        var (round, isInitiator, step, summary) = (0L, false, 0UL, default(Hash?));
        var key = default(UInt128?);
        var reader = new ProtobufReader(body);
        var count = reader.Count(Proto.AntiEntropy.TopicsFieldNumber);
        if (count > WireLimits.TopicsMax)
        {
            throw new FormatException(
                $"A round covers {count} topics, but the limit is {WireLimits.TopicsMax}.");
        }

        var topics = ImmutableArray.CreateBuilder<TopicDigest>(count);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case Proto.AntiEntropy.RoundFieldNumber:
                    round = checked((long)reader.Varint);
                    break;
                case Proto.AntiEntropy.InitiatorFieldNumber:
                    isInitiator = reader.Varint != 0;
                    break;
                case Proto.AntiEntropy.StepFieldNumber:
                    step = reader.Varint;
                    break;
                case Proto.AntiEntropy.SummaryFieldNumber:
                    summary = Hash.Read(reader.Bytes.Span);
                    break;
                case Proto.AntiEntropy.TopicsFieldNumber:
                    AddDigest(reader.Bytes, topics);
                    break;
                case Proto.AntiEntropy.KeyFieldNumber:
                    key = RowDecoder.Prefix(reader.Bytes);
                    break;
            }
        }

        return step is >= (ulong)RoundStep.Summary and <= (ulong)RoundStep.Closing
            ? new(
                round,
                isInitiator,
                (RoundStep)step,
                summary ?? throw new FormatException("A round's message needs a summary."),
                topics.DrainToImmutable())
            {
                Key = key,
            }
            : throw new FormatException($"A round has no step {step}.");
    }

    /// <summary>
    /// Adds a topic's digest. A topic that is not carried here (any more) leaves the others alone.
    /// </summary>
    private void AddDigest(
        ReadOnlyMemory<byte> body,
        ImmutableArray<TopicDigest>.Builder topics)
    {
        TopicId topic;
        try
        {
            topic = Resolve(body);
        }
        catch (UnnamedTopicException e)
        {
            _items.Drop(e.Code, e.Message);
            return;
        }

        topics.Add(RowDecoder.Digest(topic, body, ref _rowsLeft));
    }

    /// <summary>Finds the topic of a message by the token in its first field.</summary>
    private TopicId Resolve(ReadOnlyMemory<byte> body)
    {
        var token = LinkMessageDecoder.Topic(body);
        return names is null
            ? throw new UnnamedTopicException(
                RefusalCode.MessageUnexpected, "a topic was named before the hello")
            : names.TryResolve(token, out var topic)
            ? topic
            : throw new UnnamedTopicException(
                RefusalCode.TopicUnknown, $"topic token {token.Hash}");
    }

    private static DecodeResult.Refused Refuse(RefusalCode code, string detail) =>
        new(new Effect.Refuse(code, detail));

    private sealed class UnnamedTopicException(RefusalCode code, string message)
        : Exception(message)
    {
        public RefusalCode Code => code;
    }
}
