using Gossip.Mqtt.Delivery;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Keeps one user from taking all shared subscriptions. Beyond the limit there is a reserve, of
/// which a user gets only as many as remain free. Thread-safe.
/// </summary>
internal sealed class SharedQuota(
    int perUserMax, SharedSubscriptions shared, SessionDirectory directory)
{
    public const string Refusal =
        "Its user has used up its share of the shared subscriptions. Raise "
        + "mqtt.shared-subscriptions-max on every node.";

    /// <summary>A high limit must not be doubled, because the application needs groups too.
    /// </summary>
    private const int ReserveMax = 128;

    private readonly Lock _gate = new();

    /// <summary>
    /// The users who have created groups at this node. No record shows the groups of clean
    /// sessions, or those that are waiting to be deleted.
    /// </summary>
    private readonly Dictionary<string, string> _creators = [];

    /// <summary>
    /// Returns a function that charges the filters of one SUBSCRIBE to a user, and says whether
    /// each one fits. It searches the stored sessions at most once.
    /// </summary>
    public Func<string, bool> BeginCharging(string user)
    {
        var stored = new Lazy<string[]>(() =>
            [.. directory.ListSharedFilters(user).Distinct().Select(SharedSubscriptions.GroupOf)]);
        return filter => TryCharge(user, filter, stored);
    }

    /// <summary>Joining a group that exists is free.</summary>
    private bool TryCharge(string user, string filter, Lazy<string[]> stored)
    {
        var wanted = SharedSubscriptions.GroupOf(filter);
        using var scope = _gate.EnterScope();
        var groups = shared.ListGroups();
        if (groups.Contains(wanted))
        {
            return true;
        }

        var created = from pair in _creators where pair.Value == user select pair.Key;
        var free = perUserMax + Math.Min(perUserMax, ReserveMax) - groups.Count;
        if (groups.Count >= perUserMax
            && created.Union(stored.Value).Count(groups.Contains) >= free)
        {
            return false;
        }

        ForgetDeleted(groups);
        _creators[wanted] = user;
        return true;
    }

    /// <summary>It is done seldom, because a group that was just charged is not listed yet.
    /// </summary>
    private void ForgetDeleted(HashSet<string> groups)
    {
        if (_creators.Count >= groups.Count + perUserMax)
        {
            _creators.Keys.Except(groups).ToList().ForEach(group => _creators.Remove(group));
        }
    }
}
