namespace Gossip.Host.Platform;

/// <summary>
/// Windows reports a closing window as SIGHUP and a system shutdown as SIGTERM, and terminates the
/// process as soon as the handler of either returns.
/// </summary>
internal static class ConsoleClosing
{
    /// <summary>Blocks a handler until the process exits; null where that is not needed.</summary>
    public static Action? Hold => OperatingSystem.IsWindows() ? WaitForExit : null;

    /// <summary>Windows limits the wait, by default to five seconds.</summary>
    private static void WaitForExit()
    {
        using var never = new ManualResetEventSlim();
        never.Wait();
    }
}
