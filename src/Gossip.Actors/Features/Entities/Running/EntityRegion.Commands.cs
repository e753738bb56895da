using System.Security.Cryptography;
using Akka.Actor;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.History;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>Takes commands, watchers and requests for reports.</summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState>
{
    /// <summary>Most bytes of one command's events that a report has.</summary>
    private const int ReportedMax = 4096;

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
        catch (OutOfMemoryException e)
        {
            // The restart drops the entities in memory, which may be incomplete.
            sender.Tell(new Status.Failure(e));
            throw;
        }
    }

    private void Take(AskedCommand asked)
    {
        var (id, command) = asked.Command;
        if (command is EntityMessage.Watch watch)
        {
            Watch(watch, asked);
            return;
        }

        if (command is EntityMessage.ListIds list)
        {
            List(list, asked);
            return;
        }

        if (!EntityPayload.IsId(id)
            || asked.Command.CommandId is { } commandId && !EntityPayload.IsId(commandId))
        {
            asked.Fail(new GossipException(
                "entity-id",
                $"An entity id must have 1 to {EntityPayload.IdBytesMax} bytes of UTF-8."));
            return;
        }

        if (command is not (TCommand or EntityMessage.ReadState))
        {
            asked.Fail(new GossipException(
                "command-type",
                $"{_host.Type} accepts commands of type {typeof(TCommand)}, not "
                + $"{command.GetType()}."));
            return;
        }

        var live = IsBehind(asked) ? null : Wake(id);
        var most = _host.Node.Options.Sizes.EntityCommandsMax;
        if ((live?.Waiting.Count ?? _behind.Count) >= most)
        {
            asked.Fail(new GossipException(
                "entity-busy",
                $"The command queue of {_host.Type}/{id} is full (limit: {most}). Try again "
                + "later."));
        }
        else if (live is null)
        {
            Wait(asked);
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

    private void Watch(EntityMessage.Watch watch, AskedCommand asked)
    {
        if (IsBehind(asked))
        {
            Wait(asked);
            return;
        }

        var live = Wake(watch.Id);
        live.Watchers.Add(watch.Reader);
        watch.Reader.TryWrite(Now(live).State);
        asked.Sender.Tell(watch);
    }

    /// <summary>Reads states without waking their entities, which would displace others.</summary>
    private void List(EntityMessage.ListIds list, AskedCommand asked)
    {
        if (IsBehind(asked))
        {
            Wait(asked);
            return;
        }

        BeginIndex();
        ThrowIfIncomplete();
        var ids = _index.EntitiesWith(list.Prefix, list.After, list.Count + 1);
        asked.Sender.Tell(new EntityMessage.IdPage(
            [.. ids.Take(list.Count).Where(IsListed)], ids.Length > list.Count ? ids[^2] : null));

        bool IsListed(string id)
        {
            try
            {
                var history = _live.GetValueOrDefault(id)?.History ?? _replica.Load(id).History;
                return list.Lists(history.Current.State);
            }
            catch (GossipException)
            {
                return true; // It exists, and reading it gives the reason why it has no state.
            }
        }
    }

    private void Unwatch(EntityMessage.Unwatch ended)
    {
        _live.GetValueOrDefault(ended.Id)?.Watchers.Remove(ended.Reader);
        if (_behind.Find(asked => asked.Command.Command is EntityMessage.Watch watch
            && watch.Reader == ended.Reader) is { } waiting)
        {
            _behind.Remove(waiting);
            Timers.Cancel(waiting);
        }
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
