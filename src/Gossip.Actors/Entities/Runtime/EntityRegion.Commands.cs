using System.Security.Cryptography;
using Akka.Actor;
using Gossip.Actors.Entities.History;
using Gossip.Actors.Protocol;

namespace Gossip.Actors.Entities.Runtime;

/// <summary>Commands, watchers and reports.</summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState>
{
    /// <summary>Most bytes of one command's events that a report has.</summary>
    private const int ReportedMax = 4096;

    /// <summary>Commands that wait for an event of another node.</summary>
    private readonly List<AskedCommand> _behind = [];

    /// <summary>Digest of the log that this node writes; null until it has written.</summary>
    private UInt128? _ownLog;

    /// <summary>Answers with the reason why an entity cannot be had.</summary>
    private static void Guard(IActorRef sender, Action work)
    {
        try
        {
            work();
        }
        catch (GossipException e)
        {
            sender.Tell(new Status.Failure(e));
        }
    }

    private void Take(AskedCommand asked)
    {
        var (id, command) = asked.Command;
        if (!EntityPayload.IsId(id)
            || asked.Command.CommandId is { } commandId && !EntityPayload.IsId(commandId))
        {
            asked.Fail(new GossipException(
                "entity-id", $"An id is 1 to {EntityPayload.IdBytesMax} bytes of UTF-8."));
            return;
        }

        if (command is not (TCommand or EntityMessage.ReadState))
        {
            asked.Fail(new GossipException(
                "command-type",
                $"{_host.Type} takes {typeof(TCommand)}, not {command.GetType()}."));
            return;
        }

        var live = IsBehind(asked) ? null : Wake(id);
        var most = _host.Node.Options.Sizes.EntityCommandsMax;
        if ((live?.Waiting.Count ?? _behind.Count) >= most)
        {
            asked.Fail(new GossipException(
                "entity-busy", $"{most} commands wait for {_host.Type}/{id}: try again."));
        }
        else if (live is null)
        {
            _behind.Add(asked);
            Timers.StartSingleTimer(
                asked, new EntityMessage.WaitOver(asked), _host.Node.Options.Times.AcksTimeout);
        }
        else if (command is EntityMessage.ReadState)
        {
            asked.Reply(new(Now(live).State, null));
        }
        else
        {
            live.Waiting.Enqueue(asked);
            Run(live);
        }
    }

    private bool IsBehind(AskedCommand asked) => asked.Command.After is var (log, seq, _, _)
        && (!(_index.Checkpoints.Read.Contains(log, seq) || _replica.Settled.Contains(log, seq))
            || IsIncomplete);

    private void TakeCaughtUp()
    {
        foreach (var asked in _behind.Where(asked => !IsBehind(asked)).ToArray())
        {
            _behind.Remove(asked);
            Timers.Cancel(asked);
            Guard(asked.Sender, () => Take(asked));
        }
    }

    private void GiveUp(EntityMessage.WaitOver over)
    {
        _behind.Remove(over.Asked);
        over.Asked.Fail(new GossipException(
            "entity-behind",
            $"This node does not have {over.Asked.Command.After} yet: try again, or ask another."));
    }

    private void Run(LiveEntity<TEvent, TState> live)
    {
        while (live.Storing is null && live.Waiting.TryDequeue(out var next))
        {
            try
            {
                Decide(live, next);
            }
#pragma warning disable CA1031 // Not swallowed: the caller gets it, and nothing was stored.
            catch (Exception e)
#pragma warning restore CA1031
            {
                next.Fail(e);
            }
        }
    }

    private void Decide(LiveEntity<TEvent, TState> live, AskedCommand asked)
    {
        var (now, commandId) = (Now(live), asked.Command.CommandId);
        if (live.TryRepeat(commandId, out var reply))
        {
            asked.Reply(reply!);
            return;
        }

        if (commandId is not null && now.Knows(commandId))
        {
            asked.Fail(new GossipException(
                "command-known", $"{_host.Type}/{live.Id} has the events of '{commandId}'."));
            return;
        }

        if (_entity.IsDeleted(now.State))
        {
            asked.Fail(new GossipException(
                "entity-deleted", $"{_host.Type}/{live.Id} is deleted."));
            return;
        }

        var decision = _entity.Decide(now.State, (TCommand)asked.Command.Command);
        if (decision.Refusal is { } refusal)
        {
            asked.Fail(new GossipException("command-refused", refusal));
        }
        else if (decision.Events.IsEmpty)
        {
            var last = now.Newest.OrderBy(change => change.Stamp)
                .Select(change => (EventId?)new EventId(change.Log, change.Seq, 0, 0));
            asked.Reply(new(decision.Answer(now.State), last.LastOrDefault()));
        }
        else if (_ownLog is { } own && now.UnknownIn.Contains(own))
        {
            asked.Fail(new GossipException(
                "entity-newer",
                $"A newer program wrote {_host.Type}/{live.Id} on this node: upgrade it again."));
        }
        else
        {
            var payload = _replica.Write(asked.Command, now, decision.Events);
            Try(now, payload.Data);
            live.Storing = (asked, decision.Answer);
            StoreAsync(asked.Command, payload).PipeTo(Self);
        }
    }

    /// <summary>
    /// Applies new events to the state, which stays as it is: what throws is not stored.
    /// </summary>
    private void Try(EntityFold<TEvent, TState> now, ReadOnlyMemory<byte> bytes)
    {
        var change = new EntityChange
        {
            Entry = default,
            Author = _host.Node.Did,
            Log = _ownLog ?? default,
            Seq = Dot.SeqMax,
            Payload = 0,
            Time = _host.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Events = bytes,
        };
        var place = new ChangePlace(
            Math.Max((ulong)change.Time << ChangePlace.CounterBits, now.Stamp + 1),
            change.Author, change.Log, change.Slot);
        var placed = new PlacedChange(
            change, place, [.. now.Newest.Select(c => new SeenLog(c.Log, c.Seq))]);
        if (!_replica.Rules.TryRead(bytes, out var events))
        {
            throw new InvalidOperationException("Its events cannot be read again.");
        }

        var state = now.State;
        for (var i = 0; i < events.Value.Length; i++)
        {
            state = _replica.Rules.Apply(
                state, events.Value[i], new(placed, i, isConcurrent: false));
        }
    }

    private async Task<EntityMessage.Stored> StoreAsync(EntityCommand command, Payload payload)
    {
        var id = command.Id;
        payload = _effects is null
            ? payload
            : new(payload.Data, [.. payload.Headers, new(EntityPayload.Origin, _host.Origin)]);
        try
        {
            var receipts = await _host.Node.PublishAsync(
                _host.Topic, [payload], new() { Acks = command.Acks }, CancellationToken.None)
                .ConfigureAwait(false);
            return new(id, receipts[0], null);
        }
        catch (AcknowledgementException e)
        {
            return new(id, e.Receipts[0], e);
        }
#pragma warning disable CA1031 // Not swallowed: the caller gets it.
        catch (Exception e)
#pragma warning restore CA1031
        {
            return new(id, null, e);
        }
    }

    /// <summary>Replies once the events are in their place, which may be already.</summary>
    private void Finish(EntityMessage.Stored stored)
    {
        _ownLog = stored.Receipt is null ? _ownLog : EventId.LogOf(stored.Receipt.Dot.Log);
        if (stored.Receipt?.Position > _index.Position)
        {
            _storedAt.Enqueue(stored, stored.Receipt.Position);
        }
        else
        {
            Answer(stored);
        }
    }

    private void Answer(EntityMessage.Stored stored)
    {
        var live = _live[stored.Id];
        var (asked, answer) = live.Storing!.Value;
        live.Storing = null;
        try
        {
            if (stored.Fault is { } fault)
            {
                asked.Fail(fault);
            }
            else
            {
                var (_, (log, seq), payload, _) = stored.Receipt!;
                var reply = new EntityReply(
                    answer(Now(live).State), new(EventId.LogOf(log), seq, payload, 0));
                live.Remember(asked.Command.CommandId, reply);
                asked.Reply(reply);
            }
        }
        catch (GossipException e)
        {
            asked.Fail(new GossipException("command-known", $"It is stored, but: {e.Message}", e));
        }
#pragma warning disable CA1031 // Not swallowed: the caller gets it.
        catch (Exception e)
#pragma warning restore CA1031
        {
            asked.Fail(e);
        }

        Run(live);
    }

    private void Watch(EntityMessage.Watch watch)
    {
        var live = Wake(watch.Id);
        live.Watchers.Add(watch.Reader);
        watch.Reader.TryWrite(Now(live).State);
        Sender.Tell(watch);
    }

    private EntityReport Report(string id)
    {
        var live = Wake(id);
        var now = Now(live);
        var state = EntityJson.TryWrite(now.State) ?? "\"(not JSON)\""u8.ToArray();
        return new(
            _host.Type, id, System.Text.Encoding.UTF8.GetString(state), now.Count,
            $"{now.Digest:x32}", Convert.ToHexStringLower(SHA256.HashData(state)),
            now.Failed?.Reason, now.UnknownIn.Count > 0,
            [
                .. live.History!.Newest()
                    .Select(newest => Report(newest.Change, newest.IsConcurrent)),
            ]);
    }

    private ReportedChange Report(PlacedChange placed, bool isConcurrent)
    {
        var context = new EventContext(placed, 0, isConcurrent);
        var events = _replica.Rules.EventsOf(placed.Change);
        return new(
            context.Id, context.Author, context.Time,
            events.Length > ReportedMax
                ? $"\"({events.Length} bytes)\""
                : System.Text.Encoding.UTF8.GetString(events.Span),
            isConcurrent);
    }
}
