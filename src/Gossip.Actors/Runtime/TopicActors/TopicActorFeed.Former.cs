using Akka.Actor;
using Gossip.Actors.Diagnostics;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>The start of a topic actor whose only snapshot is one of release 228347b.</summary>
internal sealed partial class TopicActorFeed
{
    private void BeginFrom(FormerSnapshot former)
    {
        if (former.Refusal is { } refusal)
        {
            RefuseFormer(refusal);
            return;
        }

        _last = new(former.Position, _past.Last ?? default);
        (_savedAt, _progress.Position) = (former.Position, former.Position);
        _actor.Tell(new TopicActorMessage.Begin(former.State, former.Position) { IsFormer = true });
    }

    /// <summary>
    /// Records that the state includes the entries that were removed, so that no later replay of
    /// the remaining entries replaces it.
    /// </summary>
    private void AcceptFormer()
    {
        _past = _past with { History = _past.History with { Forgotten = 0 } };
        _node.Logger.FormerStateRestored(_progress.Registration.Name, _last.Position);
    }

    /// <summary>Rebuilds the state by a replay if all entries are left; parks otherwise.</summary>
    private void RefuseFormer(string reason)
    {
        var refusal = $"snapshot of Gossip 228347b cannot be used: {reason.TrimEnd('.')}";
        if (_past.History.Forgotten > 0)
        {
            throw new PastLostException(
                $"Its {refusal}. A replay cannot rebuild the state, because retention has removed "
                + "entries. The snapshot is kept; see docs/upgrading.md.");
        }

        Restart($"its {refusal}");
    }
}
