namespace Gossip.Actors.Node.Roles;

/// <summary>
/// The interfaces through which features take part in the work of the core, each with the features
/// that implement it. The README in Features/ lists these roles.
/// </summary>
internal sealed class FeatureRoles
{
    private readonly Dictionary<Type, object> _lists = [];
    private bool _isComplete;

    public void Add<TRole>(TRole feature)
        where TRole : class => ListOf<TRole>().Add(feature);

    /// <summary>
    /// Returns the list that a part of the core keeps. The core is built first, so the list is
    /// complete only when the node starts.
    /// </summary>
    public IReadOnlyList<TRole> Of<TRole>()
        where TRole : class => ListOf<TRole>();

    /// <summary>Ends all changes, so that every thread can read the lists without a lock.</summary>
    public void Complete() => _isComplete = true;

    private List<TRole> ListOf<TRole>()
    {
        Invariant.Holds(!_isComplete, "roles are used only while the node is built");
        _lists.TryAdd(typeof(TRole), new List<TRole>());
        return (List<TRole>)_lists[typeof(TRole)];
    }
}
