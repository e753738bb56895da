namespace Gossip.Actors.Platform;

/// <summary>Explains why a system denies the permission to listen on a port.</summary>
internal static class PortAdvice
{
    public static string Denied => DeniedOn(OperatingSystem.IsWindows());

    internal static string DeniedOn(bool isWindows) => isWindows
        ? "Another program has exclusive use of the port, or Windows has reserved it. To list the "
            + "reserved ports, run: netsh interface ipv4 show excludedportrange protocol=tcp"
        : "Ports below 1024 require privileges.";
}
