using System.Runtime.ExceptionServices;
using System.Text.Json;
using Akka.Actor;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Running;

#pragma warning disable CA1031 // Nothing is swallowed here: the caller gets each exception.

/// <summary>Decides commands, stores their events, and answers them.</summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState>
{
    /// <summary>Digest of the log that this node writes; null until it has written.</summary>
    private UInt128? _ownLog;

    private void Run(LiveEntity<TEvent, TState> live)
    {
        while (live.Storing is null && live.Waiting.TryDequeue(out var first))
        {
            Guard(first.Sender, () => Begin(live, first));
        }
    }

    /// <summary>Answers a command that stores nothing; else those behind it join its batch.
    /// </summary>
    private void Begin(LiveEntity<TEvent, TState> live, AskedCommand first)
    {
        var now = Now(live);
        var batch = new CommandBatch<TState>(
            now.State, first.Command.Acks, _host.Node.Options.Sizes.PayloadBytesMax);
        Add(batch, first, live, now);
        if (batch.Payloads.Count == 0)
        {
            var last = now.Newest.OrderBy(change => change.Stamp)
                .Select(change => (EventId?)new EventId(change.Log, change.Seq, 0, 0));
            batch.Commands.ForEach(read => Answer(live, read, last.LastOrDefault()));
            return;
        }

        while (live.Waiting.TryPeek(out var next) && batch.Takes(next.Command))
        {
            Add(batch, live.Waiting.Dequeue(), live, now);
        }

        live.Storing = batch;
        StoreAsync(live.Id, batch).PipeTo(Self);
    }

    private void Add(
        CommandBatch<TState> batch, AskedCommand asked, LiveEntity<TEvent, TState> live,
        EntityFold<TEvent, TState> now)
    {
        if (asked.Command.CommandId is { } commandId && TryRepeat(asked, commandId, live, now))
        {
            return;
        }

        if (now.Unreadable is { } unreadable && !_entity.IsDeleted(now.State))
        {
            RefuseAsync(live.Id, unreadable).PipeTo(asked.Sender);
            return;
        }

        var before = batch.Payloads.Count;
        Func<TState, object> answer;
        try
        {
            answer = Decide(batch, asked.Command, now);
        }
        catch (Exception e)
        {
            // A refusal waits too: it may be for events that are never stored.
            answer = state =>
            {
                ExceptionDispatchInfo.Throw(e);
                return state;
            };
        }

        batch.Commands.Add(new(
            asked, answer, batch.State, batch.Payloads.Count - 1, batch.Payloads.Count > before));
    }

    /// <summary>The index is read before the first await, while the actor still runs this method.
    /// </summary>
    private async Task<Status.Failure> RefuseAsync(string id, UnreadableChange unreadable)
    {
        var (change, error) = unreadable;
        var advice = error is not null
            ? $"{error} Change the event's class so that it reads the stored JSON, for example by "
                + "giving a new field a default value."
            : $"It does not know the name of {NamesIn(change)}. Upgrade this node, or send the "
                + "command to one that is upgraded.";
        var entry = await _host.Log.FindIdAsync(change).ConfigureAwait(false);
        var text =
            $"{_host.Type}/{id} accepts no commands, because this node cannot read one of its "
            + $"events. {advice} If the event is invalid, erase it on the node that wrote it "
            + $"({change.Author}) with: gossip erase {entry?.ToString() ?? "ENTRY-ID"}";
        return new(error is null
            ? new GossipException(GossipErrorCodes.EntityNewer, text)
            : new GossipException(GossipErrorCodes.EntityUnreadable, text));
    }

    private string NamesIn(EntityChange change) => string.Join(" or ", JsonElement
        .Parse(_replica.Rules.EventsOf(change).Span).EnumerateArray()
        .Select(item => item[0].GetRawText()).Distinct());

    /// <summary>Answers a command whose id was stored before; false if the id is new.</summary>
    private bool TryRepeat(
        AskedCommand asked, string commandId, LiveEntity<TEvent, TState> live,
        EntityFold<TEvent, TState> now)
    {
        var (replied, stored) = (live.FindReply(commandId), now.Find(commandId));
        if (replied is null && stored.Length == 0)
        {
            return false;
        }

        var content = CommandContent.HashOf(asked.Command);
        var same = Array.FindAll(stored, known => !CommandMark.Differ(known.Content, content));
        if (replied is var (reply, first, acks) && !CommandMark.Differ(first, content)
            && (acks.PeerCount >= asked.Command.Acks.PeerCount || same.Length == 0))
        {
            asked.Reply(reply);
        }
        else if (same.Length == 0)
        {
            asked.Fail(new GossipException(
                "command-conflict",
                $"{_host.Type}/{live.Id} has stored a different command with the id '{commandId}'. "
                + "Nothing was stored. Use a new id for a new command."));
        }
        else
        {
            RepeatAsync(asked.Command, same, now.State)
                .PipeTo(asked.Sender, failure: e => new Status.Failure(e));
        }

        return true;
    }

    /// <summary>
    /// Returns the answer to an exact retry whose reply is not in memory. The index is read before
    /// the first await, while the actor still runs this method.
    /// </summary>
    private async Task<object> RepeatAsync(
        EntityCommand command, AuthorCommand[] same, TState state)
    {
        var stored = _index.FindCommand(command.Id, command.CommandId!);
        object? value = same.Any(known => known.RepliesWithState) ? state
            : stored is not null && same.Any(known => known.Content != 0)
                ? ReplyAgain(command, stored.Id)
            : null;
        if (value is not null && (command.Acks.PeerCount == 0
            || (stored is not null && same.Any(known => known.Author.Equals(_host.Node.Did))
                && await _host.Log.TryWaitForPeersAsync(
                    stored.Position, stored.Id.Payload, command.Acks, default)
                    .ConfigureAwait(false))))
        {
            return command.WithPosition ? new EntityReply(value, stored?.Id) : value;
        }

        throw new GossipException(
            "command-known",
            $"{_host.Type}/{command.Id} has already stored the events of command "
            + $"'{command.CommandId}'.");
    }

    private object? ReplyAgain(EntityCommand command, EventId stored)
    {
        try
        {
            return _replica.ReplyAgain(command, stored);
        }
        catch (Exception e)
        {
            throw new GossipException("command-known",
                $"The command was stored, but an error followed: {e.Message}", e);
        }
    }

    private Func<TState, object> Decide(
        CommandBatch<TState> batch, EntityCommand command, EntityFold<TEvent, TState> now)
    {
        if (_entity.IsDeleted(batch.State))
        {
            throw new GossipException("entity-deleted", $"{_host.Type}/{command.Id} is deleted.");
        }

        var decision = _entity.Decide(batch.State, (TCommand)command.Command);
        if (decision.Events.IsEmpty)
        {
            return decision.Refusal is { } refusal
                ? throw new GossipException("command-refused", refusal)
                : decision.Answer;
        }

        _replica.HasFormerPeer = command.CommandId is not null && _host.Node.KnowsFormerPeer;
        var payload = _replica.Write(command, now, decision.Events, decision.RepliesWithState);
        payload = _effects is null
            ? payload
            : EntityPayload.WithEffects(payload, _host.Origin);
        PublishValidator.Check([payload], _host.Node.Options.Sizes);
        var (after, isExact) = Try(batch.State, payload.Data, now);
        batch.Add(payload, after, isExact);
        return decision.Answer;
    }

    /// <summary>Applies new events on trial: what throws is not stored.</summary>
    private (TState After, bool IsExact) Try(
        TState state, ReadOnlyMemory<byte> bytes, EntityFold<TEvent, TState> now)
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
            throw new InvalidOperationException("The entity's events cannot be read back.");
        }

        var isExact = true;
        foreach (var (index, next) in events.Value.Index())
        {
            var context = new EventContext(placed, index, isConcurrent: false);
            state = _replica.Rules.Apply(state, next, context);
            isExact &= !context.WasPlaceUsed;
        }

        return (state, isExact);
    }

    private async Task<EntityMessage.Stored> StoreAsync(string id, CommandBatch<TState> batch)
    {
        try
        {
            var receipts = await _host.Node.PublishAsync(
                _host.Topic, [.. batch.Payloads],
                new() { Acks = batch.Acks, ForbidsEarlyPush = true, IsPaced = true }, default)
                .ConfigureAwait(false);
            return new(id, receipts[0], null);
        }
        catch (Exception e)
        {
            return new(id, (e as AcknowledgementException)?.Receipts[0], e);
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
        var batch = live.Storing!;
        live.Storing = null;
        foreach (var decided in batch.Commands)
        {
            // Missing acknowledgements concern only who stored something.
            if (stored.Receipt is null || (stored.Fault is not null && decided.Stores))
            {
                decided.Asked.Fail(stored.Fault!);
                continue;
            }

            var (_, (log, seq), first, _) = stored.Receipt;
            var isLast = decided.Stores && decided.Payload == batch.Payloads.Count - 1;
            Answer(live, decided, new(EventId.LogOf(log), seq, first + decided.Payload, 0), isLast);
        }

        Run(live);
    }

    /// <summary>The last events of a batch are answered from the state that has them in place.
    /// </summary>
    private void Answer(
        LiveEntity<TEvent, TState> live, DecidedCommand<TState> decided, EventId? position,
        bool isLast = false)
    {
        var (asked, answer, after, _, stores) = decided;
        try
        {
            var reply = new EntityReply(answer(isLast ? Now(live).State : after), position);
            if (stores)
            {
                live.Remember(asked.Command, reply);
            }

            asked.Reply(reply);
        }
        catch (Exception e)
        {
            asked.Fail(stores && e is GossipException
                ? new GossipException("command-known",
                    $"The command was stored, but an error followed: {e.Message}", e)
                : e);
        }
    }
}
