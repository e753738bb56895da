using System.Runtime.CompilerServices;

namespace Gossip.Tests;

/// <summary>
/// A property that FsCheck tries with many random values. Its name tells .ci/quick-tests so.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PropertyFactAttribute : FactAttribute
{
    public PropertyFactAttribute([CallerMemberName] string name = "") =>
        DisplayName = $"{name} (property)";
}
