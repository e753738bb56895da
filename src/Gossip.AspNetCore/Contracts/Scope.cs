namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// Permissions of a token. No scope includes another: publish does not permit reading, and admin
/// permits neither. The exception is view, which is a part of read.
/// </summary>
[Flags]
internal enum Scope
{
    /// <summary>Needs no token: whether the node is live and ready, and nothing else.</summary>
    Open = 0,

    /// <summary>Topics, entries, streams, status, and the positions of subscriptions.</summary>
    Read = 1,

    Publish = 2,

    /// <summary>Changes to the node: its topics, actors, peers, trust and key.</summary>
    Admin = 4,

    /// <summary>As read, but cannot create, read as, move or take over a subscription.</summary>
    View = 8,

    /// <summary>Connecting to the MQTT listener. It permits nothing over HTTP.</summary>
    Mqtt = 16,
}

/// <summary>Declares the scope that a route needs; a route without one is refused.</summary>
internal static class Scopes
{
    public const string Names = "view, read, publish, admin, mqtt";

    private static readonly Scope[] All =
        [Scope.View, Scope.Read, Scope.Publish, Scope.Admin, Scope.Mqtt];

    public static void Needs(this IEndpointConventionBuilder route, Scope scope) =>
        route.WithMetadata(new Need(scope));

    /// <summary>Scope that a route needs; null when it declares none.</summary>
    public static Scope? Of(Endpoint endpoint) => endpoint.Metadata.GetMetadata<Need>()?.Scope;

    /// <summary>
    /// Whether a token's scopes admit it to a route. The routes that change a subscription also
    /// refuse a caller that may only view.
    /// </summary>
    public static bool Admit(this Scope scopes, Scope need) =>
        scopes.HasFlag(need) || (need == Scope.Read && scopes.HasFlag(Scope.View));

    /// <summary>Parses <c>read,publish</c>; null when empty or a name is unknown.</summary>
    public static Scope? Parse(string text)
    {
        var scopes = Scope.Open;
        foreach (var name in text.Split(','))
        {
            var scope = Array.Find(All, s => Name(s) == name.Trim());
            if (scope == Scope.Open)
            {
                return null;
            }

            scopes |= scope;
        }

        return scopes;
    }

    public static string Show(Scope scopes) =>
        string.Join(',', All.Where(scope => scopes.HasFlag(scope)).Select(Name));

    private static string Name(Scope scope) => scope.ToString().ToLowerInvariant();

    private sealed record Need(Scope Scope);
}
