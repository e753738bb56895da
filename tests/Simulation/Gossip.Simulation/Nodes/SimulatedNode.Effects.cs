using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Sessions;
using Gossip.Actors.Storage;

namespace Gossip.Simulation;

/// <content>
/// One step of one machine, and what follows from it: the simulator's switchboard.
/// </content>
internal sealed partial class SimulatedNode
{
    private readonly Outbox _outbox = new();
    private bool _isDraining;
    private Signal.PeerRestrictions? _restrictions;

    private void Drain()
    {
        if (_isDraining || _frozenUntil > _cluster.Time.Now)
        {
            return;
        }

        _isDraining = true;
        try
        {
            while (_inboxes.TryTake(out var inbox, out var signal))
            {
                Step(inbox, signal);
            }
        }
        finally
        {
            _isDraining = false;
        }
    }

    private void Step(Inbox inbox, Signal signal)
    {
        var at = _cluster.Time.Now;
        _cluster.Trace.Add(Number, at, signal);
        _cluster.Watch.Heard(this, signal);
        inbox.Owed.Note(signal);
        var now = new ClockReading(at, Clock.UnixMilliseconds);
        if (inbox.Id is MachineId.Topic && ReadFacts is not null)
        {
            inbox.StateMachine.Handle(new Signal.FactsChanged(ReadFacts()), now, _outbox);
        }

        inbox.StateMachine.Handle(signal, now, _outbox);
        var isGossip = signal is Signal.Send
        {
            Message: GossipMessage.Announcement or GossipMessage.Heads
                or GossipMessage.PullRequest or GossipMessage.PullResponse
                or GossipMessage.AntiEntropy
        };
        foreach (var effect in _outbox.Drain())
        {
            _cluster.Trace.Add(Number, at, effect);
            _cluster.Watch.Did(this, effect);
            inbox.Owed.Note(effect);
            Perform(inbox, effect, isGossip);
        }

        if (signal is Signal.LinkClosed(var link, _))
        {
            EndLink(link, inbox);
        }
    }

    private void EndLink(Link link, Inbox session)
    {
        if (_links.Remove(link, out var end))
        {
            _inboxes.Remove(session);
            _cluster.Network.Close(end);
            Record.Forget(link);
        }
    }

    private void Perform(Inbox inbox, Effect effect, bool isGossip)
    {
        Record.Note(effect);
        switch (effect)
        {
            case Effect.Tell(Signal.TopicCarried carried):
                _carried[carried.Topic] = carried;
                _inboxes.Tell(carried);
                break;
            case Effect.Tell(Signal.PeerRestrictions restrictions):
                _restrictions = restrictions;
                _inboxes.Tell(restrictions);
                break;
            case Effect.Tell(Signal.Send send):
                Say(send);
                break;
            case Effect.Tell(var told):
                _inboxes.Tell(told);
                break;
            case Effect.After(var delay, var signal):
                _cluster.Time.In(delay, () => Answer(inbox, signal));
                break;
            case Effect.Transmit(var link, var frame, var priority, _):
                Transmit(link, frame.Join().ToArray(), priority, isGossip);
                break;
            case Effect.Hangup(var link, var reason):
                // The session says goodbye first: it hears of the end after what it was told.
                _inboxes.Tell(new Signal.LinkClosed(link, reason));
                break;
            case Effect.ExtendSendDeadlines(var link):
                EndOf(link)?.Out.ExtendDeadline();
                break;
            case Effect.Dial(var address):
                _cluster.Network.Dial(this, address);
                break;
            case Effect.JoinOffered offered:
                JoinOffered(offered);
                break;
            case Effect.Persist(var commit):
                Persist(inbox, commit);
                break;
            case Effect.ServePull when IsWithholding:
                break;
            case Effect.ServePull serve:
                Read(inbox, async store => new Signal.Send(serve.Link, await Serve(store, serve)));
                break;
            case Effect.MeasureStorage:
                Read(inbox, async store => await Holds.ApplyAsync(
                    (Signal.StorageMeasured)(await StoreEffects.PerformAsync(
                        store, effect, default))!,
                    store,
                    default));
                break;
            case Effect.LookUpHeaders or Effect.LoadHeaders or Effect.LookUpPublishKey
                or Effect.LookUpErasures or Effect.LoadErasures or Effect.ReadErasurePage
                or Effect.ReadDates:
                Read(inbox, store => StoreEffects.PerformAsync(store, effect, default));
                break;
            case Effect.FollowClock:
                Answer(inbox, Done(StoreEffects.PerformAsync(Disk.Store, effect, default))!);
                break;
            case Effect.SaveDenylistEntry or Effect.DeleteDenylistEntry
                or Effect.ExpirePublishKeys:
                Done(StoreEffects.PerformAsync(Disk.Store, effect, default));
                break;
            case Effect.Acknowledge(var call, _):
                _publishing.Remove(call.Number);
                break;
            case Effect.Decline(var call, _, _):
                _publishing.Remove(call.Number);
                Record.Failed.Add(call);
                break;
            case Effect.Credit(var link, var bytes):
                GiveBack(link, bytes);
                break;
        }
    }

    private async Task<GossipMessage.PullResponse> Serve(IEntryStore store, Effect.ServePull serve)
    {
        var page = await PullPageReader.ReadAsync(store, serve, Options.Sizes, default);
        return await Disk.Routed.AddAgesAsync(page, default);
    }

    private void JoinOffered(Effect.JoinOffered offered)
    {
        var (link, sender, offer, bytes) = offered;
        if (!Options.JoinOffersFrom.Contains(sender))
        {
            GiveBack(link, bytes);
            return;
        }

        if (Topics.All(joined => joined.Id != offer.Topic)
            && OfferedTopic.Of(offer, Options, _signer, Clock.UnixMilliseconds)
                is var (topic, first))
        {
            _cluster.Watch.Committed(Number, first);
            Join(topic, first);
        }

        _inboxes.Tell(new Signal.Received(link, sender, offer, bytes));
    }

    private void Transmit(Link link, byte[] frame, SendPriority priority, bool isGossip)
    {
        if (IsSilent || !_links.TryGetValue(link, out var end)
            || _cluster.Network.Send(end, frame, priority, isGossip))
        {
            return;
        }

        _cluster.Sometimes.Reach(Rarity.QueueFull);
        var refusal = new Effect.Refuse(RefusalCode.QueueFull, $"{link}: {priority}");
        _cluster.Watch.Did(this, refusal);
        Record.Note(refusal);
        if (priority == SendPriority.Control)
        {
            // Dropped control would leave the two sides with different ideas of each other.
            _inboxes.Tell(new Signal.LinkClosed(link, "it does not take what it is sent"));
        }
    }

    private void Persist(Inbox inbox, TopicCommit commit)
    {
        Done(Holds.NoteAsync(commit, Disk.Routed, default));
        if (_cluster.Faults.CrashesPerCommit > 0 && _cluster.Watch.MayPushEarly(commit)
            && _cluster.Draw.Chance(0.05))
        {
            CrashAfterPush(inbox, commit);
            return;
        }

        Disk.Persist(commit, inbox.Generation, fault =>
        {
            if (fault is null)
            {
                Answer(inbox, new Signal.Stored(commit.Topic, commit.Number));
            }
            else
            {
                Fail(inbox, fault);
            }
        });
        _cluster.Tempt(this);
    }

    /// <summary>A crash drops the frames in flight, so this one waits until they arrive.</summary>
    private void CrashAfterPush(Inbox inbox, TopicCommit commit)
    {
        Disk.Stall(commit, inbox.Generation);
        _cluster.Time.In(2 * _cluster.Faults.DelayMean, () =>
        {
            if (inbox.IsAlive)
            {
                _cluster.Crash(this, TimeSpan.FromMilliseconds(200));
            }
        });
    }

    private void Read(Inbox inbox, Func<IEntryStore, Task<Signal?>> read) =>
        _cluster.Time.In(Disk.ReadTime(), () =>
        {
            if (!inbox.IsAlive)
            {
                return;
            }

            try
            {
                Answer(inbox, Disk.Read(read)!);
            }
            catch (StoreException fault)
            {
                Fail(inbox, fault);
            }
        });

    /// <summary>To the machine that asked, if it still runs.</summary>
    private void Answer(Inbox inbox, Signal signal)
    {
        if (!inbox.IsAlive)
        {
            return;
        }

        if (signal is Signal.Send send)
        {
            Say(send);
        }
        else
        {
            _inboxes.Tell(inbox, signal);
        }

        Drain();
    }

    private void Say(Signal.Send send)
    {
        if (Lie is null)
        {
            _inboxes.Tell(send);
        }
        else if (Lie(send.Message) is { } lie)
        {
            _inboxes.Tell(send with { Message = lie });
        }
    }

    private void GiveBack(Link link, long bytes)
    {
        Record.Return(link, bytes);
        if (_links.TryGetValue(link, out var end))
        {
            end.Other.Out.GiveBack((int)bytes);
        }
    }
}
