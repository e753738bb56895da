namespace Gossip.Actors.Node.Peers;

/// <summary>
/// Finds other nodes, <c>/user/gossip/peer-exchange</c>. It runs <see cref="PeerExchange"/>, which
/// trades signed addresses with peers, and it keeps those addresses in a file.
/// </summary>
internal sealed class PeerExchangeActor(
    SupervisedMachine machine, NodeContext node, EffectRunner effects, ISigner signer,
    KnownPeersFile file)
    : RestartingActor(machine, node, effects)
{
    protected override async Task<IStateMachine> CreateAsync()
    {
        await file.Saved.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new PeerExchange(
            Node.Self, signer, Node.Options, RandomSource.NewGenerator(), file.Load());
    }

    protected override void Perform(Effect effect)
    {
        if (effect is Effect.SavePeers(var peers))
        {
            Run(file.SaveAsync(peers));
        }
        else
        {
            base.Perform(effect);
        }
    }
}
