using Akka.Actor;
using Gossip.Actors.Entities;

namespace Gossip.Actors.Features.Entities.Running;

/// <summary>Commands and watchers that wait until this node has caught up.</summary>
internal sealed partial class EntityRegion<TCommand, TEvent, TState>
{
    private readonly List<AskedCommand> _behind = [];

    /// <summary>Last position of the topic when it was first found equal with a peer's.</summary>
    private long? _comparedPosition;

    /// <summary>It changes only together with taking the waiting commands, to keep their order.
    /// </summary>
    private bool _isFirstWait;

    private bool IsBehind(AskedCommand asked) => _isFirstWait || !_host.IsCaughtUp
        || (asked.Command.After is { } after && (!Has(after) || IsIncomplete));

    private bool Has(EventId id) => _index.Checkpoints.Read.Contains(id.Log, id.Seq)
        || _replica.Settled.Contains(id.Log, id.Seq);

    private void Wait(AskedCommand asked)
    {
        _behind.Add(asked);
        var times = _host.Node.Options.Times;
        Timers.StartSingleTimer(
            asked, new EntityMessage.WaitOver(asked),
            times.AcksTimeout + (_isFirstWait ? times.CatchUpTimeout : default));
    }

    private void Accept(AskedCommand asked)
    {
        if (!_isFirstWait && _host.AwaitsFirstCatchUp())
        {
            FollowCatchUp(new(IsCaughtUp: false));
        }

        Guard(asked.Sender, () => Take(asked));
    }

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
        var lack = _isFirstWait ? $"has not caught up with '{_host.Topic}'"
            : _host.IsCaughtUp ? $"does not have {over.Asked.Command.After}"
            : "has not caught up with a peer (entities.wait-for-peers)";
        over.Asked.Fail(new GossipException(
            "entity-behind", $"This node {lack} yet. Try again, or use another node."));
    }

    /// <summary>Reads the next entry, since the position that was compared may be empty.</summary>
    private void CheckCatchUp()
    {
        var goal = _comparedPosition ??= _host.Log.PositionIfCompared;
        _host.Node.ReadAsync(_host.Topic, _index.Position, 1, _stopped.Token).PipeTo(
            Self,
            success: next => new EntityMessage.CatchUpChecked(
                goal is not null && next.All(entry => entry.Position > goal)),
            failure: _ => new EntityMessage.CatchUpChecked(false));
    }

    private void FollowCatchUp(EntityMessage.CatchUpChecked result)
    {
        _host.IsCaughtUp |= result.IsCaughtUp;
        _isFirstWait = _host.AwaitsFirstCatchUp();
        TakeCaughtUp();
        if (_isFirstWait || !_host.IsCaughtUp)
        {
            Timers.StartSingleTimer(
                nameof(EntityMessage.CatchUpDue), new EntityMessage.CatchUpDue(), ShowDelay);
        }
    }
}
