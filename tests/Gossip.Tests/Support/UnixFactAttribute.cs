namespace Gossip.Tests;

/// <summary>A fact about Unix file modes, which is skipped on Windows.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class UnixFactAttribute : FactAttribute
{
    public UnixFactAttribute() =>
        Skip = OperatingSystem.IsWindows() ? "Windows has no Unix file modes." : null;
}
