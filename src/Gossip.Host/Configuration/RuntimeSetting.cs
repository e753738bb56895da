using System.Text.Json.Nodes;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Configuration;

/// <summary>
/// The obsolete setting <c>gossip.runtime</c>. It is accepted so that existing configurations keep
/// working. It is not in the <see cref="Schema"/>, because it has no effect to show or suggest.
/// </summary>
internal static class RuntimeSetting
{
    public const string Path = $"gossip.{Name}";

    public const string Variable = "GOSSIP_RUNTIME";

    /// <summary>The runtime of every node.</summary>
    public const string Akka = ApiNames.Runtime;

    private const string Name = "runtime";

    private const string FormerScheme = "akka.ssl.tcp://";

    // Configurations for that runtime have these settings, which are valid but no longer work.
    private const string AkkaAdvice =
        $" Also remove any akka.cluster.seed-nodes that begin with {FormerScheme}, which are "
        + "ignored, and use gossip.bootstrap. A PostgreSQL journal under akka.persistence is not "
        + "used; set gossip.database to store entries in PostgreSQL.";

    public static string Warning(HoconValue.Field field) =>
        $"{field.Location}: {Path} is obsolete and has no effect, because every node runs on "
        + "Akka.NET. Remove it."
        + (field.Value is HoconValue.Scalar { Text: Akka } ? AkkaAdvice : "");

    /// <summary>
    /// Refuses a configuration that relies on a certificate authority to keep other nodes out,
    /// because its node would now let them in.
    /// </summary>
    public static void CheckCertificate(
        HoconValue.Field? gossip, HoconValue.Field? akka, Action<HoconException> fail)
    {
        if (FieldAt(gossip, Name) is not null
            && FieldAt(akka, "remote.dot-netty.tcp.ssl.certificate") is { } certificate)
        {
            fail(new(
                certificate.Location,
                "This certificate no longer keeps other nodes out: any node can connect and read "
                + "public topics. Give your topics an owner, or set gossip.members and limit them "
                + "to the scope 'cluster'. Then remove akka.remote.dot-netty.tcp.ssl."));
        }
    }

    /// <summary>
    /// Removes the seed nodes of the former transport. Akka.Cluster would retry them without a
    /// pause, and log an error each time.
    /// </summary>
    public static JsonNode? WithoutFormerSeedNodes(JsonNode? akka)
    {
        if ((akka as JsonObject)?["cluster"] is JsonObject cluster
            && cluster["seed-nodes"] is JsonArray seeds)
        {
            seeds.RemoveAll(seed => $"{seed}".StartsWith(FormerScheme, StringComparison.Ordinal));
        }

        return akka;
    }

    public static HoconValue.Field? FieldAt(HoconValue.Field? root, string path) =>
        path.Split('.').Aggregate(
            root,
            (field, key) => (field?.Value as HoconValue.Object)?.Fields.GetValueOrDefault(key));
}
