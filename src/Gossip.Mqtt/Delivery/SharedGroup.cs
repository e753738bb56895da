using System.Security.Cryptography;
using System.Text;
using Gossip.Actors;
using Gossip.Actors.Api.Packages;

namespace Gossip.Mqtt.Delivery;

/// <summary>The names of the consumer groups of one shared subscription.</summary>
/// <param name="Hash">The hash of the subscription's filter, in hexadecimal digits.</param>
internal readonly record struct SharedGroup(string Hash)
{
    private const int HashBytes = 16;

    /// <summary>A node ignores partition keys in the groups with this prefix and a hash.</summary>
    private const string Prefix = "mqtt-spread-";

    private const string KeyedPrefix = "mqtt-share-";

    /// <summary>The group in which this listener works.</summary>
    public string Name => Prefix + Hash;

    /// <summary>
    /// The group that release 0.3.0 has stored. Messages can still wait in it, so a new group takes
    /// over its progress.
    /// </summary>
    public string KeyedName => KeyedPrefix + Hash;

    public static SharedGroup Of(string filter) => new(
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(filter)), 0, HashBytes));

    /// <summary>Returns null for a group that belongs to no shared subscription.</summary>
    public static SharedGroup? Parse(string name) =>
        After(Prefix, name) ?? After(KeyedPrefix, name);

    /// <summary>A new group has its start only once a worker has finished joining it.</summary>
    public static bool HasJoined(GroupWorkerStatus worker) => !GroupStates.IsJoining(worker);

    private static SharedGroup? After(string prefix, string name) =>
        name.Length == prefix.Length + (2 * HashBytes)
        && name.StartsWith(prefix, StringComparison.Ordinal)
            ? new(name[prefix.Length..])
            : null;
}
