using System.Reflection;
using System.Runtime.CompilerServices;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Lists the names in an assembly that programs and alerts rely on.</summary>
internal static class LibrarySurface
{
    private const BindingFlags All = BindingFlags.Static | BindingFlags.Instance
        | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>
    /// Lists names without signatures, because a new optional parameter or a base class breaks no
    /// program. The programs of the release check the signatures that they use.
    /// </summary>
    public static IEnumerable<string> ListNames(Assembly assembly) =>
        from type in assembly.GetExportedTypes()
        from name in type.GetMembers(All)
            .Where(member => member.Module == type.Module && IsOffered(member))
            .SelectMany(NamesOf).Prepend("")
        select type.FullName + name;

    public static IEnumerable<string> ListCodes(Assembly assembly) =>
        from type in assembly.GetTypes()
        where type.Name.EndsWith("ProblemCodes", StringComparison.Ordinal)
        from code in type.GetFields(All)
        where code.IsLiteral
        select $"problem {code.GetRawConstantValue()}";

    private static IEnumerable<string> NamesOf(MemberInfo member)
    {
        var name = member is ConstructorInfo ? ".new" : $".{member.Name}";
        var parameters = (member as MethodBase)?.GetParameters() ?? [];
        return parameters.Select(parameter => $"{name}({parameter.Name})").Prepend(name);
    }

    private static bool IsOffered(MemberInfo member) => member switch
    {
        _ when member.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false) => false,
        MethodInfo { IsSpecialName: true } => false,
        MethodBase method => IsVisible(method),
        PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsVisible),
        FieldInfo field => field is { IsPublic: true, IsSpecialName: false },
        _ => false,
    };

    private static bool IsVisible(MethodBase method) =>
        method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly;
}
