namespace Gossip.Actors.Features.Fleets;

/// <summary>
/// Checks the sites of one list in turn. A repeated name or node is refused, because it would let
/// one site read the data of another.
/// </summary>
internal sealed class SiteListCheck
{
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<Did, string> _users = [];

    /// <summary>The keys that were rotated, each with its successor.</summary>
    public IReadOnlyDictionary<Did, Did> ReplacedKeys { get; init; } = new Dictionary<Did, Did>();

    /// <summary>Records that a node belongs to an existing site.</summary>
    public void ReserveForSite(Did node, string site) => _users[node] = Describe(site);

    public void ReserveForHub(Did node) => _users[node] = "the hub";

    /// <summary>Records the next site, and returns what is wrong with it; null if nothing is.
    /// </summary>
    public string? Add(FleetSite site)
    {
        if (FleetSite.RefusalOf(site.Name) is { } refusal)
        {
            return refusal;
        }

        if (!_names.Add(site.Name))
        {
            return $"The site '{site.Name}' is listed twice. List all its nodes together.";
        }

        return site.Nodes is not { Count: > 0 }
            ? $"The site '{site.Name}' needs the DID of at least one node."
            : site.Nodes.Select(node => AddNode(node, site.Name)).OfType<string>().FirstOrDefault();
    }

    private static string Describe(string site) => $"the site '{site}'";

    private string? AddNode(string? text, string site)
    {
        if (!PastedText.TryParseDid(text ?? "", out var node, out var reason))
        {
            return $"A node of the site '{site}' has an invalid DID. {reason}";
        }

        if (ReplacedKeys.TryGetValue(node, out var successor))
        {
            return $"The site '{site}' cannot have the key {node}, which was rotated to "
                + $"{successor}. If that is the node's new key, list it instead.";
        }

        return _users.TryAdd(node, Describe(site)) || _users[node] == Describe(site)
            ? null
            : $"The site '{site}' cannot have the node {node}, which belongs to {_users[node]}.";
    }
}
