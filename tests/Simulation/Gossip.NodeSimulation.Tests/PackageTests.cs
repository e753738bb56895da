using System.Reflection;
using Gossip.Actors;

namespace Gossip.NodeSimulation.Tests;

/// <summary>
/// Checks what the packages use of the library, whose internals they can see. The HTTP API and the
/// test kit are exempt, because they show and control the inside of a node. Constants leave no
/// trace in compiled code, so they do not count.
/// </summary>
[Slow]
public sealed class PackageTests
{
    private const string ForPackages = "Gossip.Actors.Api.Packages";

    private static readonly Assembly Library = typeof(GossipNode).Assembly;

    /// <summary>Each assembly, with the namespace to check; null checks all of it.</summary>
    public static TheoryData<string, string?> Packages => new()
    {
        { "Gossip.Mqtt", null },
        { "Gossip.EntityFrameworkCore", null },
        { "Gossip.FusionCache", null },
        { "Gossip.AspNetCore", "Gossip.AspNetCore.SignalR" },
    };

    [Theory]
    [MemberData(nameof(Packages))]
    public void A_package_uses_only_the_internal_types_in_the_folder_for_packages(
        string package, string? part)
    {
        var used = References.Of(Assembly.Load(package), part)
            .Select(reference => reference.Split(" -> ")[1]).ToHashSet();

        var internalTypes = Library.GetTypes()
            .Where(type => type.Namespace?.StartsWith("Gossip.", StringComparison.Ordinal) == true)
            .GroupBy(type => type.FullName!.Split('`')[0].Replace('+', '.'))
            .Where(named => used.Contains(named.Key) && !named.Any(type => type.IsVisible))
            .Select(named => named.First()).ToList();

        Assert.NotEmpty(internalTypes);
        Assert.All(internalTypes, type => Assert.True(IsForPackages(type), type.FullName));
    }

    [Theory]
    [MemberData(nameof(Packages))]
    public void A_package_uses_no_other_internal_member(string package, string? part) =>
        Assert.Empty(FindUses(package, part, member =>
            member is MethodBase { IsAssembly: true } or FieldInfo { IsAssembly: true }));

    private static bool IsForPackages(Type? type) =>
        type?.Namespace is ForPackages or $"{ForPackages}.Files";

    private static string[] FindUses(string package, string? part, Func<MemberInfo, bool> matches)
    {
        var uses =
            from method in References.MethodsIn(Assembly.Load(package), part)
            from used in References.UsedBy(method)
            where used.Module.Assembly == Library && !IsForPackages(used.DeclaringType)
            where matches(used)
            select $"{used.Name} in {method.DeclaringType}";
        return [.. uses.Distinct()];
    }
}
