using Gossip.Host.Configuration.Hocon;

namespace Gossip.Host.Configuration;

/// <summary>
/// The obsolete setting <c>gossip.runtime</c>. It is accepted so that existing configurations keep
/// working. It is not in the <see cref="Schema"/>, because it has no effect to show or suggest.
/// </summary>
internal static class RuntimeSetting
{
    public const string Path = "gossip.runtime";

    public const string Variable = "GOSSIP_RUNTIME";

    /// <summary>The runtime of every node.</summary>
    public const string Akka = "akka";

    public static string Warning(HoconValue.Field field) =>
        $"{field.Location}: {Path} is obsolete and has no effect, because every node runs on "
        + "Akka.NET. Remove it."
        + (field.Value is HoconValue.Scalar { Text: Akka } ? AkkaAdvice : "");

    // Configurations for that runtime have these settings, which are valid but no longer work.
    private const string AkkaAdvice =
        " If you have akka.cluster.seed-nodes that begin with akka.ssl.tcp://, remove them and use "
        + "gossip.bootstrap. If you have a PostgreSQL journal under akka.persistence, it is not "
        + "used; set gossip.database to store entries in PostgreSQL.";
}
