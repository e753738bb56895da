using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>Lists the names in an assembly that programs and alerts rely on.</summary>
internal static partial class LibrarySurface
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

    /// <summary>Lists all constants, so that it does not matter which class has a code.</summary>
    public static IEnumerable<string> ListConstants(Assembly assembly) =>
        from type in assembly.GetTypes()
        from field in type.GetFields(All)
        where field.IsLiteral && field.GetRawConstantValue() is string text && Code().IsMatch(text)
        select $"{field.GetRawConstantValue()}";

    public static IEnumerable<string> ListLogEvents(Assembly assembly) =>
        from type in assembly.GetTypes()
        from method in type.GetMethods(All)
        from message in method.GetCustomAttributes<LoggerMessageAttribute>()
        select $"{message.EventId}";

    [GeneratedRegex("^[a-z]+(-[a-z]+)*$")]
    private static partial Regex Code();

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
