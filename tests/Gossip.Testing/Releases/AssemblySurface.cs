using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Gossip.Tests.Releases;

/// <summary>Lists the log events and problem codes of an assembly, which alerts rely on.</summary>
internal static partial class AssemblySurface
{
    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Static
        | BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Lists ids, names and properties. The wording and the level can change.</summary>
    public static IEnumerable<string> ListLogEvents(Assembly assembly) =>
        from type in assembly.GetTypes()
        from method in type.GetMethods(Declared)
        from message in method.GetCustomAttributes<LoggerMessageAttribute>()
        from item in Describe(method, message)
        select item;

    /// <summary>Package validation compares neither internal constants nor any values.</summary>
    public static IEnumerable<string> ListProblemCodes(Assembly assembly) =>
        from type in assembly.GetTypes()
        where type.Name.EndsWith("ProblemCodes", StringComparison.Ordinal)
        from code in type.GetFields(Declared)
        where code.IsLiteral
        select $"problem {code.GetRawConstantValue()}";

    private static IEnumerable<string> Describe(MethodInfo method, LoggerMessageAttribute message)
    {
        // Releases up to 0.5.0 have events without an id of their own, which are listed by name.
        string[] names = [$"event {message.EventId}", $"event {message.EventName ?? method.Name}"];
        var properties = PropertyName().Matches(message.Message);
        return names.SelectMany(name =>
            properties.Select(property => $"{name} has {property.Value}").Prepend(name));
    }

    [GeneratedRegex(@"(?<=\{)\w+")]
    private static partial Regex PropertyName();
}
