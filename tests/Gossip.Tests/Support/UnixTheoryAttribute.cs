namespace Gossip.Tests;

/// <summary>A theory about Unix file modes, which is skipped on Windows.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class UnixTheoryAttribute : TheoryAttribute
{
    public UnixTheoryAttribute() =>
        Skip = OperatingSystem.IsWindows() ? "Windows has no Unix file modes." : null;
}
