using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>
/// Runs one <see cref="FlushRound"/> at a time. All callers that arrive meanwhile share the next
/// one, so a thousand clients that join groups at once cost two round trips. Thread-safe.
/// </summary>
internal sealed class FlushRounds(InstanceContext context, BackplaneOutbox outbox, Roster roster)
{
    private readonly Lock _gate = new();
    private FlushRound? _current;
    private FlushRound? _next;
    private bool _isClosed;

    /// <summary>Returns a round that starts now, or as soon as the current one has ended.</summary>
    public FlushRound Begin()
    {
        using var scope = _gate.EnterScope();
        var round = _next ??= new(context.NextId());
        if (_current is null)
        {
            Review();
        }

        return round;
    }

    /// <summary>Waits until a starting node has found its members, and then for a round.</summary>
    /// <returns>Whether every instance that seems to run has answered.</returns>
    public async Task<bool> FlushAsync(CancellationToken stop)
    {
        if (!roster.HasCaughtUp && !roster.IsAlone)
        {
            await roster.CaughtUp.WaitAsync(stop).ConfigureAwait(false);
        }

        var round = Begin();
        await round.Ended.WaitAsync(stop).ConfigureAwait(false);
        return round.IsAnsweredByAll;
    }

    /// <summary>Answers the round of another instance, and names others that it may not know.
    /// </summary>
    public void Answer(Request request) => outbox.PostUncounted(
        new Reply(request.Id, ReplyKind.NotHere) { OtherRuns = roster.FindListeningRuns() });

    public void Accept(Sender sender, Reply reply)
    {
        using var scope = _gate.EnterScope();
        if (_current?.Id == reply.Id)
        {
            _current.NoteAnswer(sender.Node, reply.OtherRuns);
            Review();
        }
    }

    /// <summary>Asks again, because a request or an answer may have expired.</summary>
    public void Repeat()
    {
        using var scope = _gate.EnterScope();
        Review();
        if (_current is { } round && context.Now - round.StartedAt > context.HeartbeatInterval / 2)
        {
            Ask(round);
        }
    }

    /// <summary>Ends the round if no further answer is expected, and starts the next.</summary>
    public void Review()
    {
        using var scope = _gate.EnterScope();
        var listeners = _isClosed ? [] : roster.FindListeningNodes();
        while (_current is null || TryEnd(_current, listeners))
        {
            (_current, _next) = (_next, null);
            if (_current is null)
            {
                return;
            }

            _current.StartedAt = context.Now;
        }

        // An instance does not get the requests from before its start.
        if (!_current.Asked.IsSupersetOf(listeners))
        {
            _current.Asked.UnionWith(listeners);
            Ask(_current);
        }
    }

    /// <summary>From now on, every round ends at once.</summary>
    public void Close()
    {
        using var scope = _gate.EnterScope();
        _isClosed = true;
        Review();
    }

    private void Ask(FlushRound round) =>
        outbox.PostUncounted(new Request(round.Id, CallKind.Flush, "", ""));

    private bool TryEnd(FlushRound round, string[] listeners)
    {
        var age = context.Now - round.StartedAt;
        var hasMetAll = round.ReportedRuns.All(roster.HasMet);
        var expectsAnswer =
            !listeners.All(round.IsAnsweredBy) || (!hasMetAll && age < context.AnswerTime);
        if (expectsAnswer && age < context.Timeout && !_isClosed)
        {
            return false;
        }

        round.End(!expectsAnswer && hasMetAll && roster.RunningNodes.All(round.IsAnsweredBy));
        return true;
    }
}
