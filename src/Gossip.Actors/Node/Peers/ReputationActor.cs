namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Scores the behaviour of peers, <c>/user/gossip/scores</c>. It runs <see cref="Reputation"/>,
/// which decides who is quarantined or banned, and it loads and saves the denylist.
/// </summary>
internal sealed class ReputationActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, IDenylistStore store)
    : RestartingActor(machine, node, effects)
{
    protected override async Task<IStateMachine> CreateAsync() => new Reputation(
        await store.ExclusionsAsync(default).ConfigureAwait(false),
        Node.Options.Reputation,
        Node.Now);

    protected override void Perform(Effect effect)
    {
        if (effect is Effect.SaveDenylistEntry or Effect.DeleteDenylistEntry)
        {
            Run(SaveAsync(effect));
        }
        else
        {
            base.Perform(effect);
        }
    }

    private async Task SaveAsync(Effect change)
    {
        try
        {
            await AskStoreAsync(change).ConfigureAwait(false);
        }
        catch (StoreException e)
        {
            // The decision holds until the process ends.
            Node.Logger.ExclusionNotKept(e.Message);
        }
    }
}
