using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Remoting;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;

namespace Gossip.Host.Doctor;

/// <summary>Checks who can connect to the node, and its member secret. It creates no file.
/// </summary>
internal static class MembershipCheck
{
    private const string Name = "access";

    public static IEnumerable<Finding> Run(GossipOptions options) =>
    [
        AccessSettings.Exposure(options) is { } exposure
            ? new(Name, FindingLevel.Warning, exposure)
            : new(Name, FindingLevel.Ok, options.MembersOnly
                ? $"Only cluster members{(options.AdmitInvited ? " and invited nodes" : "")} can "
                    + "connect."
                : "Unknown nodes on other machines cannot connect and use public topics."),
        .. AccessSettings.InvalidScopes(options)
            .Select(warning => new Finding(Name, FindingLevel.Warning, warning)),
        .. options.MemberSecretFile is { } path ? [CheckSecret(path)] : Array.Empty<Finding>(),
    ];

    /// <summary>Returns null if there is no usable secret, which <see cref="Run"/> reports.
    /// </summary>
    public static byte[]? Secret(GossipOptions options)
    {
        try
        {
            return MemberSecret.Read(options.MemberSecretFile);
        }
        catch (GossipException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the node's own key if peers admit it by that key; null if they do not, or if the key
    /// cannot be read.
    /// </summary>
    public static P256Signer? ListedKey(GossipOptions options)
    {
        var path = Path.Combine(options.DataDirectory ?? "", KeyFile.Name);
        if (!IsAdmittedByKey(options) || options.DataDirectory is null || !File.Exists(path))
        {
            return null;
        }

        try
        {
            return KeyFile.Load(path, options.KeyPassphraseFile is { } file
                ? Passphrase.FromFile(file)
                : EnvironmentNames.Read(EnvironmentNames.Passphrase) is { } text ? new(text)
                : null);
        }
        catch (GossipException)
        {
            return null;
        }
    }

    public static bool IsAdmittedByKey(GossipOptions options) =>
        options.Members.Count > 0 || options.Preset == GossipPreset.Site;

    private static Finding CheckSecret(string path)
    {
        const string Check = "member secret";
        if (!File.Exists(path))
        {
            return new(Check, FindingLevel.Warning,
                $"{path} does not exist, so the node will create a new secret. Unless this is the "
                + "first node of a cluster, copy the file from a cluster member.");
        }

        try
        {
            MemberSecret.Read(path);
            return new(Check, FindingLevel.Ok, $"{path} contains a valid secret.");
        }
        catch (GossipException e)
        {
            return new(Check, FindingLevel.Failure, e.Message);
        }
    }
}
