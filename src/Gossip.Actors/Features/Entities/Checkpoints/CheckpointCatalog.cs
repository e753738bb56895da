using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// The checkpoints of all classes in one topic, and what this node has to do about them, whether it
/// runs the classes or not.
/// </summary>
/// <remarks>
/// Entries past a cut stay in the store but are not replicated, so a withdrawn checkpoint is saved
/// by publishing its payloads again. A copy in a log with the right to write checkpoints counts on
/// every node. A copy in another member's log is an offer: it counts nowhere, but brings the
/// checkpoint to an owner that never received it.
/// </remarks>
internal sealed class CheckpointCatalog(IEntryStore store)
{
    /// <summary>Sweeps that a member waits for the owner's copy before it offers its own.</summary>
    private const int SweepsBeforeOffer = 2;

    private readonly SortedDictionary<LogId, CheckpointScan> _scans = [];
    private CheckpointView _view = new(default, null, null, null);
    private int _sweepsInNeed;

    private CheckpointStanding Standing => _view.Standing;

    private IEnumerable<StoredCheckpoint> All => _scans.Values.SelectMany(scan => scan.Found);

    private IEnumerable<StoredCheckpoint> Counting =>
        All.Where(one => Standing.IsGranted(one.Log) && !Standing.IsWithdrawn(one.Source));

    private IEnumerable<StoredCheckpoint> Withdrawn => All.Where(one =>
        Standing.WasGranted(one.Log) && Standing.IsWithdrawn(one.Source) && !IsReplaced(one));

    private IEnumerable<StoredCheckpoint> Offered => All.Where(one =>
        !Standing.IsGranted(one.Log) && Standing.IsOfMember(one.Log)
        && !Standing.IsWithdrawn(one.Source) && !IsReplaced(one));

    /// <summary>Returns the change of policy to sign, and the checkpoints to copy.</summary>
    public async Task<(PolicyCommand? Acknowledge, StoredCheckpoint[] Copies)> DutiesAsync(
        CheckpointView view, Did self, CancellationToken stop)
    {
        var acknowledges = view.Standing.IsRequired(self)
            && view.Standing.Policy is { IsBounded: true };
        await ScanCutLogsAsync(view, stop).ConfigureAwait(false);
        await ScanAsync(
            log => Withdrawn.Any()
                || (acknowledges && Standing.IsGranted(log) && !log.Author.Equals(self)),
            stop).ConfigureAwait(false);
        ImmutableArray<LastSlot> slots =
        [
            .. Counting.Where(one => Standing.MissingFor(one.Source).Contains(self))
                .GroupBy(one => one.Log, (log, all) => new LastSlot(log, all.Max(one => one.Last)))
                .Take(PolicyChange.Revocation.LogsMax),
        ];
        PolicyCommand? command =
            slots.IsEmpty ? GrantFor(self) : new PolicyCommand.Acknowledge(slots);
        return (command, [.. Copies()]);
    }

    /// <summary>Returns the withdrawn or offered checkpoint of each class that has one.</summary>
    /// <param name="view">The topic as it is now.</param>
    /// <param name="from">Whose log it must be in; null: any, if all have the same.</param>
    /// <param name="stop">Cancels the reads.</param>
    /// <exception cref="GossipException">entity-checkpoint: they differ.</exception>
    public async Task<StoredCheckpoint[]> ToAcceptAsync(
        CheckpointView view, Did? from, CancellationToken stop)
    {
        await ScanCutLogsAsync(view, stop).ConfigureAwait(false);
        await ScanAsync(_ => true, stop).ConfigureAwait(false);
        var authors = Withdrawn.Concat(Offered)
            .Where(one => from is null || one.Log.Author.Equals(from))
            .GroupBy(one => one.Log.Author, (_, all) => BestOfEachClass(all).ToArray()).ToArray();

        // Any writer can make up an offer, also for a class of which nobody else offers one.
        var first = authors.FirstOrDefault([]);
        var contents = first.Select(one => (one.Type, one.Digest)).ToHashSet();
        return authors.All(all => contents.SetEquals(all.Select(one => (one.Type, one.Digest))))
            ? first
            : throw new GossipException(
                "entity-checkpoint",
                "Invited nodes hold different checkpoints. Specify the node whose checkpoints "
                + $"you trust: {string.Join(", ", authors.Select(all => all[0].Log.Author))}.");
    }

    /// <summary>
    /// Returns the pages of a checkpoint that gives up the entries which this node lacks. It has
    /// the states of the checkpoint that covers most of them, or none, and claims to cover all.
    /// </summary>
    public async IAsyncEnumerable<ImmutableArray<Payload>> SkipMissingAsync(
        CheckpointView view, string type, long now, [EnumeratorCancellation] CancellationToken stop)
    {
        await ScanCutLogsAsync(view, stop).ConfigureAwait(false);
        await ScanAsync(Standing.IsGranted, stop).ConfigureAwait(false);
        var all = Counting.Where(one => one.Type == type).ToArray();
        var best = all.MaxBy(
            one => (view.Removed.Count(one.Manifest.Frontier.Contains), one.Manifest.Rank));
        var last = best?.Manifest ?? Checkpoint.None;
        var next = last with
        {
            Id = all.Select(one => one.Manifest.Id + 1).Append(now).Max(),
            Previous = last.Id,
            Frontier = last.Frontier.Union(Frontier.UpTo(view.Removed)),
        };
        yield return [CheckpointPayload.Write(type, next)];
        if (best is null)
        {
            yield break;
        }

        await foreach (var page in ReadAsync(best, stop).ConfigureAwait(false))
        {
            ImmutableArray<Payload> parts =
            [
                .. from part in page.Select(CheckpointPayload.Of)
                   where part.Entity is not null
                   select CheckpointPayload.WritePart(type, next, part.Entity!, part.Payload.Data),
            ];
            if (!parts.IsEmpty)
            {
                yield return parts;
            }
        }
    }

    /// <summary>Returns the newest checkpoint of each class, and those that wait for the owner.
    /// </summary>
    public async Task<ImmutableArray<CheckpointStatus>> StatusAsync(
        CheckpointView view, CancellationToken stop)
    {
        await ScanCutLogsAsync(view, stop).ConfigureAwait(false);
        var mayHaveOffers = Standing.MayHaveWithdrawn;
        await ScanAsync(log => mayHaveOffers || Standing.IsGranted(log), stop)
            .ConfigureAwait(false);
        return
        [
            .. BestOfEachClass(Counting).Select(one => StatusOf(one, CheckpointState.Current) with
            {
                Missing = [.. Standing.MissingFor(one.Source)],
            }),
            .. BestOfEachClass(Withdrawn.Where(IsNeeded))
                .Select(one => StatusOf(one, CheckpointState.Withdrawn)),
            .. Offered.Select(one => StatusOf(one, CheckpointState.Offered)),
        ];
    }

    /// <summary>Returns the payloads of the withdrawn checkpoints of a class, for a new index.
    /// </summary>
    public async IAsyncEnumerable<(CheckpointPayload Payload, Entry Entry)> ReadWithdrawnAsync(
        CheckpointView view, string type, [EnumeratorCancellation] CancellationToken stop)
    {
        await ScanCutLogsAsync(view, stop).ConfigureAwait(false);
        foreach (var checkpoint in Withdrawn.Where(one => one.Type == type).ToArray())
        {
            await foreach (var entry in EntriesOf(checkpoint, stop).ConfigureAwait(false))
            {
                foreach (var payload in PayloadsOf(checkpoint, entry))
                {
                    yield return (payload, entry);
                }
            }
        }
    }

    /// <summary>Returns the payloads of a checkpoint, in pages that each fit an entry.</summary>
    public async IAsyncEnumerable<ImmutableArray<Payload>> ReadAsync(
        StoredCheckpoint checkpoint, [EnumeratorCancellation] CancellationToken stop)
    {
        var count = 0L;
        await foreach (var entry in EntriesOf(checkpoint, stop).ConfigureAwait(false))
        {
            ImmutableArray<Payload> page =
                [.. PayloadsOf(checkpoint, entry).Select(payload => payload.Payload)];
            count += page.Length;
            if (!page.IsEmpty)
            {
                yield return page;
            }
        }

        if (count <= checkpoint.Manifest.Parts)
        {
            _scans.GetValueOrDefault(checkpoint.Log)?.Remove(checkpoint);
            throw new GossipException(
                "entity-checkpoint",
                $"Checkpoint {checkpoint.Manifest.Id} of {checkpoint.Type} cannot be copied, "
                + "because some of its entries were erased or removed.");
        }
    }

    public static CheckpointStatus StatusOf(StoredCheckpoint one, CheckpointState state) =>
        new(one.Type, one.Manifest.Id, one.Log.Author, one.Manifest.Parts, state);

    private static IEnumerable<CheckpointPayload> PayloadsOf(StoredCheckpoint one, Entry entry) =>
        CheckpointPayload.In(entry)
            .Where(payload => (payload.Type, payload.Id) == (one.Type, one.Manifest.Id));

    private IAsyncEnumerable<Entry> EntriesOf(StoredCheckpoint one, CancellationToken stop) =>
        store.ScanAsync(_view.Topic, one.Log, one.First, one.Last, stop);

    /// <summary>
    /// An owner by succession names itself checkpointer if nobody else could copy a valid
    /// checkpoint that was cut off. Nodes that use it would otherwise keep other states.
    /// </summary>
    private PolicyCommand.Invite? GrantFor(Did self) =>
        Standing.Policy is { MayCheckpoint: false } policy && self.Equals(policy.Owner)
        && !policy.Members.Any(member => member.Granted == MemberRight.Checkpointer)
        && Withdrawn.Any(one => Standing.IsValid(one.Source))
            ? new(self, true, 0, "") { Checkpoints = true }
            : null;

    /// <summary>
    /// A node that may write checkpoints copies the valid ones. Another member offers those that
    /// it cannot do without.
    /// </summary>
    private IEnumerable<StoredCheckpoint> Copies()
    {
        if (Standing.Policy is { MayCheckpoint: true })
        {
            return BestOfEachClass(Withdrawn.Where(one => Standing.IsValid(one.Source)));
        }

        var needed = BestOfEachClass(Withdrawn.Where(IsNeeded))
            .Where(one => !Offered.Any(offer => offer.Digest == one.Digest)).ToArray();
        _sweepsInNeed = needed.Length == 0 ? 0 : _sweepsInNeed + 1;
        return _sweepsInNeed > SweepsBeforeOffer && Standing.Policy is { MayWrite: true }
            ? needed
            : [];
    }

    private IEnumerable<StoredCheckpoint> BestOfEachClass(IEnumerable<StoredCheckpoint> some) =>
        some.GroupBy(
            one => one.Type,
            (_, all) => all.MaxBy(one => (Standing.IsValid(one.Source), one.Manifest.Rank))!);

    private bool IsReplaced(StoredCheckpoint one) => Counting.Any(other => other.Type == one.Type
        && (other.Manifest.Id == one.Manifest.Id
            || Standing.Replaces(other.Manifest, one.Manifest)));

    /// <summary>Whether it has events that are gone here, and in no checkpoint that counts.
    /// </summary>
    private bool IsNeeded(StoredCheckpoint one) => _view.Removed.Any(slot =>
        one.Manifest.Frontier.Contains(slot)
        && !Counting.Any(other =>
            other.Type == one.Type && other.Manifest.Frontier.Contains(slot)));

    private async Task ScanCutLogsAsync(CheckpointView view, CancellationToken stop)
    {
        if (!view.Standing.Cuts.Values.SequenceEqual(Standing.Cuts.Values))
        {
            _scans.Clear();
        }

        _view = view;
        foreach (var (log, end) in Standing.Cuts.Values.Where(cut => Standing.WasGranted(cut.Log)))
        {
            if (await store.CountAsync(view.Topic, log, new(end, Dot.SeqMax), stop)
                .ConfigureAwait(false) > 0)
            {
                await ScanOf(log).ReadAsync(Dot.SeqMax, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task ScanAsync(Func<LogId, bool> isWanted, CancellationToken stop)
    {
        foreach (var (log, last) in _view.Delivered.Components.Where(log => isWanted(log.Key)))
        {
            await ScanOf(log).ReadAsync(last, stop).ConfigureAwait(false);
        }
    }

    private CheckpointScan ScanOf(LogId log) => _scans.TryGetValue(log, out var scan)
        ? scan
        : _scans[log] = new(store, _view.Topic, log);
}
