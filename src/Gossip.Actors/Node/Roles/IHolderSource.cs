namespace Gossip.Actors.Node.Roles;

/// <summary>The role of a feature that knows consumers or peers which still need entries.</summary>
internal interface IHolderSource
{
    Task<List<Sighting>> ListAsync(HolderSurvey survey, CancellationToken stop);
}
