using Xunit;

namespace Gossip.Tests;

/// <summary>A fact that is skipped where a test cannot act as another user.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class OtherUserFactAttribute : FactAttribute
{
    public OtherUserFactAttribute() => Skip =
        OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess
            ? null
            : "It needs root on Linux.";
}
