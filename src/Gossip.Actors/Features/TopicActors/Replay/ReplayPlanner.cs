using Gossip.Actors.Features.TopicActors.Failures;
using Gossip.Actors.Features.TopicActors.State;
using Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Actors.Features.TopicActors.Replay;

/// <summary>
/// Keeps, for one instance of a topic actor, the states from which it can be replayed: a recent
/// checkpoint for a restart after a failure, and rewind points for a later version.
/// </summary>
internal sealed class ReplayPlanner(TopicActorParts parts, TopicActorProgress progress)
{
    private UnknownTypes _unknown = null!;
    private ActorSnapshot? _start;
    private ActorCheckpoint? _latest;
    private Task _holding = Task.CompletedTask;
    private bool _savesCheaply;
    private bool _hasHolds;
    private long _messagesLeft;

    /// <summary>Whether the stored snapshot has an old format, or lacks unknown types.</summary>
    public bool NeedsSnapshot { get; set; }

    private TopicActorOptions Options => progress.Registration.Options;

    private long Now => parts.Node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Starts with an actor whose state is restored. Returns how it must begin again to handle
    /// messages that it once skipped, or null if it can continue.
    /// </summary>
    /// <exception cref="SkippedMessagesLostException">It cannot get those messages.</exception>
    public TopicActorBeginning? Begin(
        TopicActorMessage.Begun begun, ActorRecovery recovery, TopicActorBeginning beginning)
    {
        var snapshot = recovery.Snapshot;
        (_start, _savesCheaply) = (snapshot, begun.SavesCheaply);
        _messagesLeft = snapshot is null
            ? 1
            : ActorCheckpoint.IntervalAfter(ActorCheckpoint.StateIn(snapshot));
        _unknown = Track(beginning.IsAnew ? beginning.Unknown : snapshot?.Unknown);
        _hasHolds = _unknown.Holds.Any() || _unknown.Stored.Late.Count > 0;
        if (beginning.IsAnew)
        {
            _unknown = Track(_unknown.ForReplay(snapshot, progress.Bookmark.Reached));
        }
        else if (_unknown.Learned is [_, ..] learned)
        {
            if (!beginning.ForgetsSkipped)
            {
                return Rewind(snapshot!, string.Join(", ", learned), recovery.History);
            }

            _unknown.ForgetLearned();
            NeedsSnapshot = true;
        }

        // Even an idle actor stores its state by name before a later version changes the type.
        NeedsSnapshot |= _unknown.Expire(Now) || snapshot?.Version < SnapshotFormat.Version;
        Hold(releasesOthers: false);
        return null;

        UnknownTypes Track(ActorUnknownTypes? stored) =>
            new(stored, begun.Types, begun.HasState ? Options.KeepUnknownFor : TimeSpan.Zero);
    }

    /// <summary>The types whose messages an earlier version skipped at this position.</summary>
    public IReadOnlyList<string> LateAt(long position) =>
        position <= (long)_unknown.Stored.LateUntil ? _unknown.Stored.Late : [];

    /// <summary>Notes an entry that the actor has handled.</summary>
    public void Note(TopicActorMessage.Taken taken, int messages)
    {
        _messagesLeft -= Math.Max(1, messages);
        var (before, hadTooMany) = (_unknown.Stored, _unknown.HasTooMany);
        foreach (var type in taken.Unknown)
        {
            _unknown.Skip(type, () => _latest?.ToSnapshot() ?? _start, Now);
        }

        if (!ReferenceEquals(before, _unknown.Stored))
        {
            NeedsSnapshot = true;
            Hold(releasesOthers: false);
            if (_unknown.HasTooMany && !hadTooMany)
            {
                parts.Node.Logger.TooManyUnknownTypes(progress.Registration.Name);
            }
        }

        NeedsSnapshot |= _unknown.Reach(taken.Position);
    }

    /// <summary>Whether to ask for a checkpoint now. It is then not due until it is kept.</summary>
    public bool TakeDue()
    {
        var isDue = _savesCheaply && _messagesLeft <= 0;
        _messagesLeft = isDue ? long.MaxValue : _messagesLeft;
        return isDue;
    }

    /// <summary>Makes a state that the actor has saved the latest checkpoint.</summary>
    public ActorCheckpoint Keep(
        TopicActorMessage.Save asked, SavedState state, long events, DeliveryHistory history)
    {
        _messagesLeft = ActorCheckpoint.IntervalAfter(state);
        NeedsSnapshot |= _unknown.Expire(Now);
        return _latest = new(asked.Position, asked.Id, events, history, state, _unknown.Stored)
        {
            Handled = asked.Position < (long?)_start?.Handled?.Until ? _start!.Handled : null,
        };
    }

    /// <summary>Releases the holds that neither a snapshot nor a running rewind needs.</summary>
    public void NoteSnapshot()
    {
        if (_unknown.Stored.Late.Count == 0 && !NeedsSnapshot)
        {
            Hold(releasesOthers: true);
        }
    }

    private TopicActorBeginning Rewind(ActorSnapshot current, string types, DeliveryHistory history)
    {
        var from = _unknown.RewindPoint(history);
        var refusal = $"it has skipped messages of types that were unknown ({types})";
        if (from is null && history.Forgotten > (long)current.Forgotten)
        {
            throw new SkippedMessagesLostException(refusal);
        }

        parts.Node.Logger.ActorRewinds(progress.Registration.Name, types, from?.Position ?? 0);
        return new(IsAnew: true, (long)current.Forgotten)
        {
            From = from,
            Unknown = _unknown.Stored,
            Refusal = refusal,
        };
    }

    private void Hold(bool releasesOthers)
    {
        var holds = _unknown.Holds.ToArray();
        if (holds.Length > 0 || (_hasHolds && releasesOthers))
        {
            _hasHolds = holds.Length > 0 || !releasesOthers;
            _holding = HoldAsync(_holding, holds, releasesOthers);
        }
    }

    private async Task HoldAsync(Task earlier, (long, long)[] holds, bool releasesOthers)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var name = progress.Registration.Name;
        try
        {
            await parts.ReplayHolds
                .SetAsync(
                    progress.Topic, name, holds, Options.KeepUnknownBytes, releasesOthers,
                    parts.Storage.Store)
                .ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            // The next snapshot tries again.
            parts.Node.Logger.HoldNotKept(name, e.Message);
        }
    }
}
