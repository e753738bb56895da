namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>The clients of a hub that a message is for.</summary>
/// <param name="Kind">What the names mean.</param>
/// <param name="Names">Connection ids, group names or user ids.</param>
/// <param name="Excluded">The ids of connections that are left out.</param>
internal sealed record Audience(AudienceKind Kind, string[] Names, string[] Excluded)
{
    public static Audience All(IReadOnlyList<string> excluded) =>
        new(AudienceKind.All, [], DistinctOf(excluded));

    public static Audience Connections(IReadOnlyList<string> ids) =>
        new(AudienceKind.Connections, DistinctOf(ids), []);

    public static Audience Groups(IReadOnlyList<string> names, IReadOnlyList<string> excluded) =>
        new(AudienceKind.Groups, DistinctOf(names), DistinctOf(excluded));

    public static Audience Users(IReadOnlyList<string> ids) =>
        new(AudienceKind.Users, DistinctOf(ids), []);

    public bool Equals(Audience? other) => other is not null && Kind == other.Kind
        && Names.SequenceEqual(other.Names) && Excluded.SequenceEqual(other.Excluded);

    /// <summary>Every send needs it, so it does not read whole lists.</summary>
    public override int GetHashCode() =>
        HashCode.Combine(Kind, Names.FirstOrDefault(), Excluded.FirstOrDefault());

    /// <summary>A null name, such as the user id of an anonymous caller, selects nobody.</summary>
    private static string[] DistinctOf(IReadOnlyList<string> names) =>
        names is [] ? [] : [.. names.OfType<string>().Distinct()];
}

internal enum AudienceKind : byte
{
    All = 0,
    Connections = 1,
    Groups = 2,
    Users = 3,
}
