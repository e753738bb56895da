using System.Buffers.Binary;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Gossip.Actors.Protocol.Wire;

/// <summary>Encodes messages; entries are written as the bytes that their authors made.</summary>
internal static class MessageEncoder
{
    /// <summary>Size of a payload list from which sharing it is cheaper than a copy.</summary>
    private const int SharedBytesMin = 16 * 1024;

    public static byte[] Encode(GossipMessage message, TopicTokens? names) =>
        BytesOf(FrameOf(message, names));

    /// <summary>Encodes small entries for a peer that reads a <see cref="ShortEntry"/>.</summary>
    public static byte[] EncodeShort(GossipMessage.Announcement pushed, TopicTokens? names) =>
        BytesOf(Of(pushed, names, isShort: true));

    /// <summary>
    /// The same bytes, without a copy of the payloads that end an announcement: those go to every
    /// peer, and only the topic's token before them differs.
    /// </summary>
    public static OutboundFrame EncodeSharing(GossipMessage message, TopicTokens? names)
    {
        if (message is not GossipMessage.Announcement(_, [.. var others, var last], []) all
            || !IsWorthSharing(last.PayloadList))
        {
            return Encode(message, names);
        }

        var whole = Of(all, names);
        var head = new byte[whole.CalculateSize() - last.PayloadList.Length];
        using var output = new CodedOutputStream(head);
        Begin(Proto.Frame.AnnouncementFieldNumber, whole.Announcement.CalculateSize());
        Of(all with { Entries = others }, names).Announcement.WriteTo(output);
        Begin(Proto.Announcement.EntriesFieldNumber, Of(last).CalculateSize());
        Of(last with { PayloadList = default }).WriteTo(output);
        Begin(Proto.Entry.PayloadsFieldNumber, last.PayloadList.Length);
        output.CheckNoSpaceLeft();
        return new(head, last.PayloadList);

        void Begin(int field, int length)
        {
            output.WriteTag(field, WireFormat.WireType.LengthDelimited);
            output.WriteLength(length);
        }
    }

    /// <summary>Encodes a <c>PolicyOffer</c> that is not part of a frame.</summary>
    public static byte[] EncodeEntries(IEnumerable<Entry> entries) =>
        new Proto.PolicyOffer { Entries = { entries.Select(Of) } }.ToByteArray();

    private static byte[] BytesOf(Proto.Frame frame)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(frame.CalculateSize());
        frame.WriteTo(bytes.AsSpan());
        return bytes;
    }

    /// <summary>A small part of a received frame would keep all of it alive, uncounted.</summary>
    private static bool IsWorthSharing(ReadOnlyMemory<byte> list) => list.Length >= SharedBytesMin
        && MemoryMarshal.TryGetArray(list, out var part) && part.Array!.Length <= 2 * list.Length;

    private static Proto.Frame FrameOf(GossipMessage message, TopicTokens? names) => message switch
    {
        GossipMessage.Hello hello => new Proto.Frame { Hello = Of(hello) },
        GossipMessage.Goodbye goodbye => new Proto.Frame { Goodbye = Of(goodbye) },
        GossipMessage.Ping ping => new Proto.Frame
        {
            Ping = new()
            {
                Token = ping.Token,
                TimeMs = (ulong)ping.Time,
                KeyUse = (uint)ping.KeyUse,
            },
        },
        GossipMessage.Pong pong => new Proto.Frame
        {
            Pong = new()
            {
                Token = pong.Token,
                TimeMs = (ulong)pong.Time,
                CatchUpStage = (uint)pong.Stage,
            },
        },
        GossipMessage.Subscribe(var token) subscribe => new Proto.Frame
        {
            Subscribe = new()
            {
                Topic = EntryFormat.ToBytes(token.Hash),
                Limits = LimitFormat.Encode(subscribe.Limits),
                Name = ByteString.CopyFromUtf8(subscribe.Offer?.Name.Value ?? ""),
                Scope = (uint)(subscribe.Offer?.Scope ?? TopicScope.Global),
                Latest = subscribe.Offer?.Latest is { } terms ? LimitFormat.Encode(terms) : null,
            },
        },
        GossipMessage.Unsubscribe(var token) => new Proto.Frame
        {
            Unsubscribe = new() { Topic = EntryFormat.ToBytes(token.Hash) },
        },
        GossipMessage.Announcement announcement => Of(announcement, names),
        GossipMessage.PullRequest request => Of(request, names),
        GossipMessage.PullResponse response => Of(response, names),
        GossipMessage.ErasureRequest request => new Proto.Frame
        {
            ErasureRequest = ErasureFormat.Encode(request, Token(request.Topic, names)),
        },
        GossipMessage.ErasureResponse response => new Proto.Frame
        {
            ErasureResponse = ErasureFormat.Encode(response, Token(response.Topic, names)),
        },
        GossipMessage.Heads heads => Of(heads, names),
        GossipMessage.AntiEntropy step => Of(step, names),
        GossipMessage.MeshControl control => Of(control, Token(control.Topic, names)),
        GossipMessage.PeersRequest(var from, var isOlder) => new Proto.Frame
        {
            PeersRequest = new() { From = (ulong)from, Older = isOlder },
        },
        GossipMessage.PeersResponse response => Of(response),
        GossipMessage.EntryQuery query => new Proto.Frame
        {
            EntryQuery = EntryTraceFormat.Encode(query, Token(query.Topic, names)),
        },
        GossipMessage.EntryReport report => new Proto.Frame
        {
            EntryReport = EntryTraceFormat.Encode(report, Token(report.Topic, names)),
        },
        GossipMessage.PeerRemovals removals =>
            new Proto.Frame { PeerRemovals = PeerRemovalFormat.Encode(removals) },
        GossipMessage.LogClaim claim => new Proto.Frame
        {
            LogClaim = RollbackFormat.Encode(claim, Token(claim.Topic, names)),
        },
        GossipMessage.LogVerdict(var topic, var answer) => new Proto.Frame
        {
            LogVerdict = new() { Topic = Token(topic, names), Answer = (uint)answer },
        },
        GossipMessage.ReturnedEntries(var topic, var entries) => new Proto.Frame
        {
            ReturnedEntries =
                new() { Topic = Token(topic, names), Entries = { entries.Select(Of) } },
        },
        GossipMessage.ForkEvidence(var topic, var lower, var higher) => new Proto.Frame
        {
            ForkEvidence =
                new() { Topic = Token(topic, names), Lower = Of(lower), Higher = Of(higher) },
        },
        GossipMessage.DirectMessages batch => new Proto.Frame
        {
            DirectMessages = DirectMessagesFormat.Encode(batch, Token(batch.Topic, names)),
        },
        GossipMessage.GroupReport report => new Proto.Frame
        {
            GroupReport = GroupReportFormat.Encode(report, Token(report.Topic, names)),
        },
        GossipMessage.PolicyOffer(var entries) => new Proto.Frame
        {
            PolicyOffer = new() { Entries = { entries.Select(Of) } },
        },
        _ => throw new UnreachableException(),
    };

    private static Proto.Hello Of(GossipMessage.Hello hello) => new()
    {
        Version = (uint)hello.Version,
        Network = ByteString.CopyFromUtf8(hello.Network),
        Key = ByteString.CopyFrom(hello.From.Key),
        Instance = hello.Instance,
        TimeMs = (ulong)hello.Time,
        Nonce = EntryFormat.ToBytes(hello.Nonce.Value),
        ListenAddress = ByteString.CopyFromUtf8(hello.ListenAddress),
        FrameBytesMax = (uint)hello.FrameBytesMax,
        TakesCompressed = hello.TakesCompressed,
        ExchangesPeers = hello.ExchangesPeers,
        HasGroups = hello.HasGroups,
        HasNoDisk = hello.HasNoDisk,
        JoinsMemberTopics = hello.JoinsMemberTopics,
        Application = hello.Application,
        Region = ByteString.CopyFromUtf8(hello.Region),
        Name = ByteString.CopyFromUtf8(hello.Name ?? ""),
        Level = hello.Level,

        // Release 0.6.0 reads these flags instead of the level.
        TracesEntries = !hello.IsBasic || hello.IsOutdated,
        TakesKeyedRounds = !hello.IsBasic,
        TakesMaskedHashes = !hello.IsBasic,
        FinalRevocations = !hello.IsBasic,
        ComparesErasures = !hello.IsBasic,
        LimitsPages = !hello.IsBasic,
        RemovesPeers = !hello.IsBasic,
        TakesShortEnvelopes = !hello.IsBasic,
        TakesShortEntries = !hello.IsBasic,
        AsksForHeads = !hello.IsBasic,
        ReportsDelivery = !hello.IsBasic,
        TellsAges = !hello.IsBasic,
        ReadsPartialStatuses = !hello.IsBasic,
        GuardsLogs = !hello.IsBasic,
        HasMemoryTopics = !hello.IsBasic,
        ReadsLimits = !hello.IsBasic,
        ReadsKeyUse = !hello.IsBasic,
        ReadsAnchoredCursors = !hello.IsBasic,
        ReadsDirectMessages = !hello.IsBasic,
        ReadsForkEvidence = !hello.IsBasic,
    };

    /// <summary>Cuts the reason to fit: a character takes three bytes at most.</summary>
    private static Proto.Goodbye Of(GossipMessage.Goodbye goodbye) => new()
    {
        Code = (uint)goodbye.Code,
        Reason = ByteString.CopyFromUtf8(
            goodbye.Reason[..Math.Min(goodbye.Reason.Length, WireLimits.ReasonBytesMax / 3)]),
    };

    private static Proto.Frame Of(
        GossipMessage.Announcement announcement, TopicTokens? names, bool isShort = false)
    {
        var message = new Proto.Announcement { Topic = Token(announcement.Topic, names) };
        foreach (var entry in announcement.Entries)
        {
            message.Entries.Add(isShort ? ShortEntry.Encode(entry, announcement.Topic) : Of(entry));
        }

        foreach (var proof in announcement.Proofs)
        {
            message.Proofs.Add(Of(proof));
        }

        return new() { Announcement = message };
    }

    private static Proto.Frame Of(GossipMessage.PullRequest request, TopicTokens? names)
    {
        var message = new Proto.PullRequest
        {
            Topic = Token(request.Topic, names),
            Request = (ulong)request.Request,
            BytesMax = (uint)request.BytesMax,
            WantsAges = request.WantsAges,
            StartsWithin = LimitFormat.Encode(request.WantsStartsWithin),
        };
        message.Wants.AddRange(request.Wants.Select(Of));
        return new() { PullRequest = message };
    }

    private static Proto.Frame Of(GossipMessage.PullResponse response, TopicTokens? names)
    {
        var message = new Proto.PullResponse
        {
            Topic = Token(response.Topic, names),
            Request = (ulong)response.Request,
        };
        message.Entries.AddRange(response.Entries.Select(Of));
        message.Headers.AddRange(response.Headers.Select(Of));
        message.Proofs.AddRange(response.Proofs.Select(Of));
        message.Starts.AddRange(response.Starts.Select(LimitFormat.Encode));
        EntryAgeFormat.Write(response, message);
        return new() { PullResponse = message };
    }

    private static Proto.Frame Of(GossipMessage.Heads heads, TopicTokens? names)
    {
        var message = new Proto.Heads
        {
            Topic = Token(heads.Topic, names),
            IsReceipt = heads.IsReceipt,
            AwaitsHeads = heads.AwaitsHeads,
            IsQuery = heads.IsQuery,
        };
        message.Rows.AddRange(heads.Rows.Select(Of));
        return new() { Heads = message };
    }

    private static Proto.Frame Of(GossipMessage.MeshControl control, ByteString topic)
    {
        switch (control)
        {
            case GossipMessage.Graft:
                return new() { Graft = new() { Topic = topic } };
            case GossipMessage.Prune(_, var backoff):
                return new()
                {
                    Prune = new() { Topic = topic, BackoffMs = (ulong)backoff.TotalMilliseconds },
                };
            case GossipMessage.Choke(_, var logs):
                var choke = new Proto.Choke { Topic = topic };
                choke.Logs.AddRange(logs.Select(EntryFormat.Encode));
                return new() { Choke = choke };
            case GossipMessage.Unchoke(_, var logs):
                var unchoke = new Proto.Unchoke { Topic = topic };
                unchoke.Logs.AddRange(logs.Select(EntryFormat.Encode));
                return new() { Unchoke = unchoke };
            default:
                throw new UnreachableException();
        }
    }

    private static Proto.Frame Of(GossipMessage.AntiEntropy step, TopicTokens? names)
    {
        var message = new Proto.AntiEntropy
        {
            Round = (ulong)step.Round,
            Initiator = step.IsInitiator,
            Step = (uint)step.Step,
            Summary = EntryFormat.ToBytes(step.Summary),
            Key = step.Key is { } key ? EntryFormat.ToBytes(key) : ByteString.Empty,
        };
        foreach (var digest in step.Topics)
        {
            var topic = new Proto.TopicDigest
            {
                Topic = Token(digest.Topic, names),
                Root = EntryFormat.ToBytes(digest.Root),
                HasRows = digest.HasRows,
                Last = digest.IsLast,
                Differing = digest.IsDifferingOnly,
                Reconciliation = digest.Reconciliation is { } part ? Of(part) : null,
                After = digest.Range.After is { } after ? EntryFormat.Encode(after) : null,
                Through = digest.Range.Through is { } through ? EntryFormat.Encode(through) : null,
                KeyedRows = UnsafeByteOperations.UnsafeWrap(digest.KeyedRows),
                Erasures = digest.Erasures == 0
                    ? ByteString.Empty
                    : EntryFormat.ToBytes(digest.Erasures),
                QuietRoot = digest.QuietRoot == 0
                    ? ByteString.Empty
                    : EntryFormat.ToBytes(digest.QuietRoot),
            };
            topic.Rows.AddRange(digest.KeyedRows.IsEmpty ? digest.Rows.Select(Of) : []);
            message.Topics.Add(topic);
        }

        return new() { AntiEntropy = message };
    }

    private static Proto.Frame Of(GossipMessage.PeersResponse response)
    {
        var message = new Proto.PeersResponse
        {
            From = (ulong)response.From,
            Through = (ulong)response.Through,
        };
        message.Peers.AddRange(response.Peers.Select(PeerRecordFormat.Encode));
        return new() { PeersResponse = message };
    }

    private static Proto.Reconciliation Of(ReconciliationPart part)
    {
        var key = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(key, part.Key);
        return new()
        {
            Method = ByteString.CopyFromUtf8(part.Method),
            Key = UnsafeByteOperations.UnsafeWrap(key),
            Message = UnsafeByteOperations.UnsafeWrap(part.Message),
        };
    }

    internal static Proto.Entry Of(Entry entry) => new()
    {
        Header = UnsafeByteOperations.UnsafeWrap(entry.SignedHeader.HeaderBytes),
        Signature = UnsafeByteOperations.UnsafeWrap(entry.SignedHeader.Signature),
        Payloads = UnsafeByteOperations.UnsafeWrap(entry.PayloadList),
    };

    private static Proto.SignedHeader Of(SignedHeader header) => new()
    {
        Header = UnsafeByteOperations.UnsafeWrap(header.HeaderBytes),
        Signature = UnsafeByteOperations.UnsafeWrap(header.Signature),
    };

    private static Proto.ForkProof Of(ClosureProof proof) => new()
    {
        First = Of(proof.First),
        Second = Of(proof.Second),
    };

    private static Proto.Want Of(WantedEntries want)
    {
        var message = new Proto.Want
        {
            Log = EntryFormat.Encode(want.Log),
            Proof = want.WantsProof,
        };
        message.Ranges.AddRange(Of(want.Entries));
        message.Headers.AddRange(want.Headers.Take(WireLimits.HeadersMax).Select(s => (ulong)s));
        return message;
    }

    internal static Proto.Row Of(LogDigest digest)
    {
        var message = new Proto.Row
        {
            Log = EntryFormat.Encode(digest.Log),
            Floor = (ulong)digest.Holdings.Floor,
            Head = (ulong)digest.Holdings.Head,
            HeadIdPrefix = digest.Holdings.Head < digest.Holdings.Floor
                ? ByteString.Empty
                : EntryFormat.ToBytes(digest.HeadIdPrefix),
            Closure = (ulong)(digest.ClosedAt ?? 0),
            Digest = EntryFormat.ToBytes(digest.Digest),
            Undelivered = (ulong)digest.Undelivered,
        };
        message.Islands.AddRange(Of(digest.Holdings.Islands));
        return message;
    }

    private static IEnumerable<Proto.SlotRange> Of(IntervalSet set) =>
        from range in Enumerable.Take(set, WireLimits.RangesMax)
        select new Proto.SlotRange { First = (ulong)range.First, Count = (ulong)range.Count };

    private static ByteString Token(TopicId topic, TopicTokens? names) => names is null
        ? throw new InvalidOperationException(
            "A topic cannot be named before the peer's hello has arrived.")
        : EntryFormat.ToBytes(names.TokenOf(topic).Hash);
}
