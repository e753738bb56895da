using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace Gossip.Actors.Storage;

/// <summary>What an operator has decided for a copy from another environment.</summary>
internal enum CopyChoice
{
    /// <summary>The database is not such a copy.</summary>
    None,
    Keep,
    Clear,
}

/// <summary>
/// Refuses a database that was copied from another environment. A database records the name of each
/// environment that has used it, with signs of the place where it was then. Only a kept or cleared
/// copy loses its former names, so a canary or a renaming cannot make a later restore fail.
/// </summary>
internal sealed class CopyGuard(string environment, IConfiguration settings)
{
    /// <summary>They are outside the section of the node, which options from code do not read.
    /// </summary>
    private const string ClearSetting = "GossipClearCopy", KeepSetting = "GossipKeepCopy";

    /// <summary>Returns null without a host, because only a host has an environment.</summary>
    public static CopyGuard? Of(HostBuilderContext? host) =>
        host is null ? null : new(host.HostingEnvironment.EnvironmentName, host.Configuration);

    /// <summary>
    /// Returns the query for an identity. A dump gets other object ids. There is no result until
    /// the table has its key, which a restore adds after the rows.
    /// </summary>
    /// <param name="table">The parameter with the name of a table.</param>
    public static string IdentifyInPostgres(string table) =>
        $"SELECT concat(oid, ' ', to_regclass({table})::oid, '|', "
        + "extract(epoch FROM pg_postmaster_start_time())) AS \"Value\" "
        + "FROM pg_database WHERE datname = current_database() "
        + $"AND EXISTS (SELECT FROM pg_index WHERE indrelid = to_regclass({table}))";

    /// <summary>Returns what to record for this environment, and what to do first.</summary>
    /// <param name="address">Where this application finds the database.</param>
    /// <param name="identity">What a dump changes, a bar, and what names the server.</param>
    /// <param name="records">The environments that have used the database.</param>
    /// <param name="isInUse">Whether one of them is known to be using it now.</param>
    /// <exception cref="GossipException">store-copied.</exception>
    public (string Name, string Signs, CopyChoice Choice) Judge(
        string address, string identity, IReadOnlyList<(string Name, string Signs)> records,
        bool isInUse = false)
    {
        // A physical copy differs only in its address and its server. Either can also change for
        // the original, through a pooler or a restart.
        var tables = identity.Split('|')[0];
        string[] signs = [Hash($"{tables}@{address}"), Hash(tables == "" ? address : identity)];
        var known = records.Select(record => record.Name)
            .FirstOrDefault(name => name.Equals(environment, StringComparison.OrdinalIgnoreCase));
        var isOriginal = isInUse
            || records.Any(record => record.Signs.Split(',').Intersect(signs).Any());
        var origin = string.Join(" and ", records.Select(record => record.Name).Distinct());
        var choice = (isOriginal, Names(ClearSetting, address), Names(KeepSetting, address)) switch
        {
            _ when known is not null || records.Count == 0 => CopyChoice.None,
            (true, false, _) => CopyChoice.None,
            (true, true, _) => throw Refuse(
                $"{ClearSetting} names the database '{address}', which appears to be the original "
                + $"of the environment {origin}. Nothing was deleted. Correct the connection "
                + $"string, or remove {ClearSetting} to use the original."),
            (false, true, false) => CopyChoice.Clear,
            (false, false, true) => CopyChoice.Keep,
            _ => throw Refuse(
                $"The database '{address}' appears to be a copy from the environment {origin}, and "
                + $"this application runs in {environment}. It would send and handle the "
                + "original's pending messages. Start it once with one of these arguments, or with "
                + "an environment variable of the same name. To delete all messages that Gossip "
                + $"has in the copy: --{ClearSetting}=\"{address}\". To keep them, and to send and "
                + $"handle them here: --{KeepSetting}=\"{address}\"."),
        };
        return (known ?? environment, string.Join(',', signs), choice);
    }

    public static GossipException Refuse(string reason) => new("store-copied", reason);

    private static string Hash(string text) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);

    /// <summary>A choice names its database, so that it cannot apply to another one by mistake.
    /// </summary>
    private bool Names(string setting, string address) =>
        (settings[setting] ?? Environment.GetEnvironmentVariable(setting) ?? "")
            .Split(';', StringSplitOptions.TrimEntries).Contains(address);
}
