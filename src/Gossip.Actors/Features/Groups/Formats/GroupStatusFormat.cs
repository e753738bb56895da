using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Gossip.Actors.Features.Groups.Rules;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.Groups.Formats;

/// <summary>Encodes and decodes what nodes exchange and store about consumer groups.</summary>
internal static class GroupStatusFormat
{
    /// <summary>The limit of versions and counters, which leaves room to add to them.</summary>
    public const long NumberMax = 1L << 61;

    public const int WorkerNameBytesMax = 128;

    /// <summary>Holds 255 characters, at which a longer name is cut off.</summary>
    private const int ApplicationBytesMax = 4 * SeatSettings.ApplicationNameBytesMax;

    /// <summary>The id of an entry in hexadecimal digits, a colon and an index.</summary>
    private const int MessageIdBytesMax = 80;

    /// <summary>The missing messages, and the closed dead letters: about 860 logs.</summary>
    public const int OtherBytesMax = 16 * 1024;

    /// <summary>The progress in a status: about 20,000 logs.</summary>
    private const int ProgressBytesMax = 384 * 1024;

    /// <summary>The messages before a start, which leave room for the progress.</summary>
    private const int SkippedBytesMax = ProgressBytesMax / 2;

    /// <summary>The losses in a status: about 7,000 logs.</summary>
    private const int LostBytesMax = 128 * 1024;

    /// <summary>For the tags and lengths that the progress adds to a status.</summary>
    private const int FramingBytes = 16;

    /// <summary>The messages last sent back: more than the most that one call sends.</summary>
    private const int ReopenedBytesMax = 40 * 1024;

    private static readonly MessageParser<Proto.GroupStatus> Statuses =
        Proto.GroupStatus.Parser.WithDiscardUnknownFields(true);

    /// <summary>A request needs no signature, because it changes no state.</summary>
    public static GossipMessage.GroupReport RequestFor(GroupId group, Did node, StatusRequest kind)
    {
        var subject = new Proto.GroupStatus
        {
            Group = ByteString.CopyFromUtf8(group.Name),
            Node = ByteString.CopyFrom(node.Key),
        };
        var unsigned = new byte[SignedHeader.SignatureBytes];
        return new(group.Topic, subject.ToByteArray(), unsigned, TimeSpan.Zero) { Request = kind };
    }

    public static bool HasRoomForLosses(MessageFrontier lost) =>
        FrontierFormat.Encode(lost).Length <= LostBytesMax;

    /// <summary>
    /// Leaving out progress is safe: it can only repeat messages. What a start skips has a field,
    /// so that it can be taken back if the start loses.
    /// </summary>
    public static (byte[] Bytes, bool IsTruncated) Encode(GroupStatus status)
    {
        var state = status.State with { Lost = PartOfLosses(status) };
        var message = new Proto.GroupStatus
        {
            Group = ByteString.CopyFromUtf8(status.Group),
            Node = ByteString.CopyFrom(status.Node.Key),
            Version = (ulong)status.Version,
            LifetimeMs = (ulong)status.Lifetime.TotalMilliseconds,
            Role = (uint)status.Role,
            Worker = ByteString.CopyFromUtf8(status.WorkerName),
            Application = ByteString.CopyFromUtf8(status.Application),
            Rules = status.Rules,
            Claims = status.Claims,
            Granted = status.Granted,
            Declined = status.Declined,
            Asks = status.Asks,
            Seen = Pack([.. status.Seen.SelectMany(s => new[] { s.Node, (ulong)s.Version })]),
            Recipients = Pack(status.Recipients),
            Missing = Encode(status.Missing, OtherBytesMax),
            State = Encode(state with { Progress = MessageFrontier.Empty }, OtherBytesMax),
            Selection = status.Types is { } types ? Encode(types) : null,
            Condition = (uint)status.Condition,
            Series = status.Series,
            Since = (ulong)status.Since,
            OtherChanged = Encode(status.Changed.WithoutLogsOf(state.Progress), int.MaxValue),
            Stuck = status.Stuck,
            Stalls = { status.Stalls.Select(Encode) },
            Run = status.Run,
            NodeName = ByteString.CopyFromUtf8(status.NodeName ?? ""),
            Paused = status.IsPaused,
            PausedAlone = status.IsPausedAlone,
        };
        var skipped = state.Epoch.Start?.Skipped ?? MessageFrontier.Empty;
        var isTruncated = message.State.Start?.Skipped.Length > SkippedBytesMax;
        if (isTruncated)
        {
            message.State.Start!.Skipped = Encode(skipped, SkippedBytesMax);
        }

        // The progress matters more than the details of the attempts.
        var (progress, attempts) = (state.Progress.Except(skipped), message.State.Attempts);
        message.State.Attempts = ByteString.Empty;
        var room = WireLimits.GroupStatusBytesMax - FramingBytes - message.CalculateSize();
        var bytesMax = Math.Min(room, ProgressBytesMax);
        message.State.Progress = Encode(progress, int.MaxValue);
        if (message.State.Progress.Length > bytesMax)
        {
            message.State.Progress = Encode(progress, bytesMax);
            isTruncated = true;
        }

        if (message.State.Progress.Length + attempts.Length + FramingBytes <= room)
        {
            message.State.Attempts = attempts;
        }

        return (message.ToByteArray(), isTruncated);
    }

    public static bool TryDecode(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out GroupStatus? status)
    {
        try
        {
            status = Decode(Statuses.ParseFrom(bytes.Span));
        }
        catch (Exception e) when (e is FormatException or InvalidProtocolBufferException)
        {
            status = null;
        }

        return status is not null;
    }

    /// <summary>The stored form has a checksum: damaged progress could hide messages.</summary>
    public static byte[] EncodeStored(GroupState state)
    {
        var bytes = Encode(state, int.MaxValue).ToByteArray();
        return [.. Pack([Buckets.HashOf(bytes)]), .. bytes];
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static GroupState? DecodeStored(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return bytes.Length >= 8
                && BinaryPrimitives.ReadUInt64BigEndian(bytes) == Buckets.HashOf(bytes[8..])
                ? Decode(Proto.GroupState.Parser.ParseFrom(bytes[8..]))
                : null;
        }
        catch (Exception e) when (e is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Losses are merged by union, so successive statuses can each carry a part.</summary>
    private static MessageFrontier PartOfLosses(GroupStatus status)
    {
        var parts = FrontierFormat.Split(status.State.Lost, LostBytesMax).ToList();
        return parts[(int)(status.Version % parts.Count)];
    }

    private static Proto.GroupState Encode(GroupState state, int otherBytesMax) => new()
    {
        Exists = state.Exists,
        Epoch = (ulong)state.Epoch.Number,
        EpochId = state.Epoch.Id,
        HasParent = state.Epoch.Parent is not null,
        ParentId = state.Epoch.Parent ?? 0,
        Reopened = Encode(state.Epoch.Reopened, int.MaxValue),
        SentBack = Encode(state.Epoch.SentBack, otherBytesMax),
        Progress = Encode(state.Progress, int.MaxValue),
        Lost = Encode(state.Lost, int.MaxValue),
        LostEntries = (ulong)Math.Min(state.LostEntries, NumberMax),
        Duplicates = (ulong)Math.Min(state.Duplicates, NumberMax),
        DeletedIn = (ulong)state.DeletedIn,
        Start = state.Epoch.Start is not { } start ? null : new()
        {
            Time = (ulong)Math.Max(0, start.Time),
            Id = start.Id,
            Confirmed = start.IsConfirmed,
            Skipped = Encode(start.Skipped, int.MaxValue),
        },
        Records = BucketRecordsFormat.Encode(state.Records),
        Attempts = BucketRecordsFormat.EncodeAttempts(state.Records),
        Commands = { state.Commands.All.Select(Encode) },
        Pauses =
        {
            state.Pauses.All.Select(decision => new Proto.PauseDecision
            {
                Run = decision.Run,
                Version = (ulong)Math.Min(decision.Version, NumberMax),
                Paused = decision.IsPaused,
            }),
        },
        Selection = Encode(state.Types.Selection),
        SelectionVersion = (ulong)Math.Min(state.Types.Version, NumberMax),
        Owner = state.Owner is not { } owner ? null : new()
        {
            Application = ByteString.CopyFromUtf8(owner.Application),
            Handler = owner.Handler,
            Former = ByteString.CopyFromUtf8(owner.Former),
            Time = (ulong)Math.Max(0, owner.Time),
            Version = (ulong)Math.Min(owner.Version, NumberMax),
            Founder = owner.IsFounder,
        },
    };

    private static Proto.FailureCommand Encode(FailureCommand command) => new()
    {
        Bucket = (uint)command.Bucket,
        LogHigh = command.Log.High,
        LogLow = command.Log.Low,
        Seq = (ulong)command.Slot.Seq,
        Index = (uint)command.Slot.Index,
        FailingSince = (ulong)Math.Max(0, command.FailingSince),
        GivesUp = command.GivesUp,
        Time = (ulong)Math.Max(0, command.Time),
    };

    private static FailureCommand Decode(Proto.FailureCommand command) =>
        command is { Bucket: < Buckets.Count, Index: < ProtocolLimits.PayloadsPerEntryMax }
            ? new(
                (int)command.Bucket, new(command.LogHigh, command.LogLow),
                new(Number(command.Seq), (int)command.Index), Number(command.FailingSince),
                command.GivesUp, Number(command.Time))
            : throw new FormatException("A command in a group's status is malformed.");

    private static Proto.GroupStall Encode(GroupStall stall) => new()
    {
        Cause = (uint)stall.Cause,
        Buckets = stall.Buckets,
        Message = ByteString.CopyFromUtf8($"{stall.Message}"),
        Label = ByteString.CopyFromUtf8(stall.Label),
        Failing = stall.IsFailing,
    };

    private static GroupStall Decode(Proto.GroupStall stall)
    {
        var id = LinkMessageDecoder.Text(stall.Message.Memory, MessageIdBytesMax);
        var label = LinkMessageDecoder.Text(stall.Label.Memory, GroupStall.LabelBytesMax);
        return new((StallCause)stall.Cause, stall.Buckets)
        {
            Message = MessageReference.Parse(id),
            Label = NodeName.IsPrintable(label) ? label : "",
            IsFailing = stall.Failing,
        };
    }

    private static Proto.WorkerTypes Encode(TypeSelection types) =>
        new() { All = types.IsAll, Hashes = Pack(types.Types) };

    private static TypeSelection Decode(Proto.WorkerTypes types) =>
        new(types.All, [.. Unpack(types.Hashes.Span, TypeSelection.TypesMax)]);

    private static ByteString Encode(MessageFrontier frontier, int bytesMax)
    {
        if (frontier.IsEmpty)
        {
            return ByteString.Empty;
        }

        var bytes = FrontierFormat.Encode(frontier);
        return UnsafeByteOperations.UnsafeWrap(bytes.Length <= bytesMax
            ? bytes
            : FrontierFormat.Encode(FrontierFormat.Truncate(frontier, bytesMax)));
    }

    private static GroupStatus Decode(Proto.GroupStatus status)
    {
        var name = LinkMessageDecoder.Text(status.Group.Memory, GroupId.NameLengthMax);

        // The receiver repeats the reopened messages in its own status, which must fit its limit.
        if (!GroupId.IsName(name) || status.Role > (uint)WorkerRole.Leaving
            || status.Seen.Length % 16 != 0 || status.Missing.Length > OtherBytesMax
            || (status.Since != 0 && status.Series == 0)
            || status.State?.Reopened.Length > ReopenedBytesMax)
        {
            throw new FormatException("A group's status is malformed.");
        }

        var state = status.State is null ? GroupState.None : Decode(status.State);
        return new(name, Did.FromKey(status.Node.Span), Number(status.Version), state)
        {
            Lifetime = GroupReportFormat.Duration(status.LifetimeMs),
            Role = (WorkerRole)status.Role,
            WorkerName = LinkMessageDecoder.Text(status.Worker.Memory, WorkerNameBytesMax),
            Application = ApplicationOf(status.Application),
            Rules = status.Rules,
            Types = status.Selection is { } types ? Decode(types) : null,
            Condition = Enum.IsDefined((TopicCondition)status.Condition)
                ? (TopicCondition)status.Condition
                : TopicCondition.Behind,
            Stuck = status.Stuck,
            Stalls =
            [
                .. status.Stalls.Where(stall => stall.Cause < (uint)StallCause.Unassigned)
                    .DistinctBy(stall => stall.Cause).Select(Decode),
            ],
            Run = status.Run,
            NodeName = NodeName.Read(status.NodeName.Span),
            IsPaused = status.Paused,
            IsPausedAlone = status.PausedAlone,
            Claims = status.Claims,
            Granted = status.Granted,
            Declined = status.Declined,
            Asks = status.Asks,
            Seen =
            [
                .. Unpack(status.Seen.Span, 2 * WireLimits.GroupNodesMax).Chunk(2)
                    .Select(pair => (pair[0], Number(pair[1]))),
            ],
            Recipients = [.. Unpack(status.Recipients.Span, WireLimits.GroupNodesMax)],
            Missing = FrontierFormat.Decode(status.Missing.Span),
            Series = status.Series,
            Since = Number(status.Since),
            Changed = status.Since == 0
                ? MessageFrontier.Empty
                : FrontierFormat.Decode(status.OtherChanged.Span).Union(state.Progress),
        };
    }

    private static GroupState Decode(Proto.GroupState state)
    {
        var epoch = new GroupEpoch(Number(state.Epoch), state.EpochId)
        {
            Parent = state.HasParent ? state.ParentId : null,
            Reopened = FrontierFormat.Decode(state.Reopened.Span),
            SentBack = FrontierFormat.Decode(state.SentBack.Span),
            Start = state.Start is { } start
                ? new(Number(start.Time), start.Id, FrontierFormat.Decode(start.Skipped.Span))
                {
                    IsConfirmed = start.Confirmed,
                }
                : null,
        };

        // A store of release 0.2.0 can hold a deletion as a reset of a group that exists.
        var isDeleted = epoch.Id == GroupEpoch.DeletedId;
        var progress = FrontierFormat.Decode(state.Progress.Span)
            .Union(epoch.Start?.Skipped ?? MessageFrontier.Empty);
        var records = BucketRecordsFormat.Decode(state.Records, state.Attempts);
        return new()
        {
            Exists = state.Exists && !isDeleted,
            DeletedIn = isDeleted ? epoch.Number : Math.Min(Number(state.DeletedIn), epoch.Number),
            Epoch = epoch,
            Progress = progress,
            Lost = FrontierFormat.Decode(state.Lost.Span),
            LostEntries = Number(state.LostEntries),
            Duplicates = Number(state.Duplicates),
            Records = records,
            Commands = FailureCommands.None
                .Merge(new([.. state.Commands.Select(Decode)]), progress, records),
            Pauses = GroupPauses.None.Merge(new(
            [
                .. state.Pauses.Select(
                    each => new PauseDecision(each.Run, Number(each.Version), each.Paused)),
            ])),
            Types = new(Number(state.SelectionVersion), Decode(state.Selection ?? new())),
            Owner = state.Owner is not { } owner
                ? null
                : new(ApplicationOf(owner.Application), owner.Handler)
                {
                    Former = ApplicationOf(owner.Former),
                    Time = Number(owner.Time),
                    Version = Number(owner.Version),
                    IsFounder = owner.Founder,
                },
        };
    }

    private static string ApplicationOf(ByteString name) =>
        LinkMessageDecoder.Text(name.Memory, ApplicationBytesMax);

    private static long Number(ulong number) => number <= NumberMax
        ? (long)number
        : throw new FormatException("A number in a group's status is too large.");

    private static ByteString Pack(ImmutableArray<ulong> numbers)
    {
        var bytes = new byte[8 * numbers.Length];
        for (var i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(8 * i), numbers[i]);
        }

        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    private static ulong[] Unpack(ReadOnlySpan<byte> bytes, int countMax)
    {
        var numbers = bytes.Length % 8 == 0 && bytes.Length / 8 <= countMax
            ? new ulong[bytes.Length / 8]
            : throw new FormatException("A list in a group's status is malformed.");
        for (var i = 0; i < numbers.Length; i++)
        {
            numbers[i] = BinaryPrimitives.ReadUInt64BigEndian(bytes[(8 * i)..]);
        }

        return numbers;
    }
}
