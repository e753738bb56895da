using System.Runtime.InteropServices;

namespace Gossip.Host.Platform;

/// <summary>
/// While it exists, SIGUSR1 and SIGUSR2 do not end the process. Scripts send them to Mosquitto to
/// make it save its database or log its subscriptions, and the node needs neither.
/// </summary>
internal sealed class IgnoredSignals : IDisposable
{
    private readonly PosixSignalRegistration[] _registrations = Array.ConvertAll(
        Numbers,
        number => PosixSignalRegistration.Create((PosixSignal)number, c => c.Cancel = true));

    /// <summary>.NET has no names for these signals. On macOS, it uses SIGUSR1 itself.</summary>
    private static int[] Numbers =>
        OperatingSystem.IsLinux() ? [10, 12]
        : OperatingSystem.IsMacOS() ? [31]
        : [];

    public void Dispose() => Array.ForEach(_registrations, registration => registration.Dispose());
}
