using Gossip.Actors.Features.Groups.Formats;
using Gossip.Actors.Features.Groups.Rules;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Logs.Frontiers;
using Gossip.Fuzz.Loops;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Fuzz.Targets;

/// <summary>The status of a node in a consumer group, with its sets of messages.</summary>
internal sealed class GroupStatusTarget() : ProtobufTarget(Proto.GroupStatus.Descriptor)
{
    public override string Name => "group-status";

    /// <summary>Below the size from which a set is truncated when it is written again.</summary>
    public override int BytesMax => 16 * 1024;

    /// <summary>
    /// A step of two bytes becomes one of 24, and a log of 17 bytes an array. A node decodes only
    /// the statuses of members, and none is larger than 512 KiB.
    /// </summary>
    public override long Allowance(byte[] input) => (20L * input.Length) + (64 * 1024);

    public override IEnumerable<byte[]> Samples(Random random)
    {
        while (true)
        {
            var record = new BucketRecord(random.Next(1, 1000))
            {
                IsHeld = true,
                Suspects = random.Next(3),
                Attempts = [new(new(1, 0), new(random.Next(1, 50), 0), 2, AttemptState.Running)],
            };
            var records = BucketRecords.None.All.SetItem(random.Next(Buckets.Count), record);
            var state = new GroupState { Progress = Draw(random), Records = new(records) }
                .Create(random.Next(2) == 0 ? null : new(random.Next(), 1, Draw(random)))
                .Reopen((ulong)random.Next(), Draw(random), Draw(random))
                .With(new(3, new(1, 0), new(random.Next(1, 50), 0), 1, GivesUp: true, 2));
            yield return GroupStatusFormat.Encode(
                new GroupStatus("invoicing", Author.Keys.Self, random.Next(), state)
                {
                    Lifetime = TimeSpan.FromSeconds(10),
                    Role = (WorkerRole)random.Next(4),
                    WorkerName = "worker-ä",
                    Types = TypeSelection.Of([("placed", null), ("order", "Canceled")]),
                    Claims = (ulong)random.NextInt64(),
                    Seen = [(1, random.Next())],
                    Recipients = [1, 2],
                    Missing = Draw(random),
                }).Bytes;
        }
    }

    public override Func<object?> Decoding(byte[] input) =>
        () => GroupStatusFormat.TryDecode(input, out var status) ? status : null;

    public override string Judge(byte[] input, object? result)
    {
        if (result is not GroupStatus { State: var state } status)
        {
            return "refused";
        }

        // What a node accepts, it also merges, counts, stores and sends on.
        return GroupStatusFormat.TryDecode(GroupStatusFormat.Encode(status).Bytes, out var again)
            && again.State == state && again.Missing.Equals(status.Missing)
            && GroupStatusFormat.DecodeStored(GroupStatusFormat.EncodeStored(state)) == state
            && state.Merge(again.State) == state
            && state.Progress.Except(status.Missing).CountEntries() >= 0
            ? $"a status with {Math.Min(state.Progress.LogCount, 3)} logs"
            : throw new BrokenPromiseException("a status changes when it is written again");
    }

    private static MessageFrontier Draw(Random random) => MessageFrontier.Of(
        Enumerable.Range(0, random.Next(6)).Select(_ => new MessageRange(
            new((ulong)random.Next(3), 0),
            new(random.Next(1, 50), random.Next(3)),
            new(random.Next(50, 5000), random.Next(3)),
            random.Next(2) == 0 ? MessageRange.AllBuckets : (ulong)random.NextInt64())));
}
