using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;

namespace Gossip.Host.Tests.Compatibility;

/// <summary>
/// Lists every field, however deeply nested or rarely written, of the types that the program
/// serializes. The dashboard's types are excluded, because they are private to the page. The
/// types' names are left out, because no user sees them.
/// </summary>
internal static class JsonTypeSurface
{
    public static IEnumerable<string> List() =>
        from assembly in new[] { typeof(ApiJson).Assembly, typeof(CommandJson).Assembly }
        from context in assembly.GetTypes()
        where context.IsSubclassOf(typeof(JsonSerializerContext))
            && context != typeof(DashboardJson)
        from attribute in context.GetCustomAttributesData()
        where attribute.AttributeType == typeof(JsonSerializableAttribute)
        let root = (Type)attribute.ConstructorArguments[0].Value!
        from item in Describe("", root, OptionsOf(context), [])
        select item.TrimStart('.');

    /// <summary>A context's <c>Shared</c> instance has the naming policy that is in use.</summary>
    private static JsonSerializerOptions OptionsOf(Type context) =>
        ((JsonSerializerContext)(context.GetField(nameof(ApiJson.Shared))?.GetValue(null)
            ?? context.GetProperty("Default", BindingFlags.Public | BindingFlags.Static)!
                .GetValue(null)!)).Options;

    private static IEnumerable<string> Describe(
        string path, Type declared, JsonSerializerOptions options, Type[] parents)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var info = options.GetTypeInfo(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object when parents.Contains(type) => [$"{path}: object"],
            JsonTypeInfoKind.Object =>
                from field in info.Properties
                where field.Get is not null || field.Set is not null
                from item in Describe(
                    $"{path}.{field.Name}", field.PropertyType, options, [.. parents, type])
                select item,
            JsonTypeInfoKind.Enumerable =>
                Describe($"{path}[]", info.ElementType!, options, parents),
            JsonTypeInfoKind.Dictionary =>
                Describe($"{path}.*", info.ElementType!, options, parents),
            _ when type == typeof(ReadPosition) => [$"{path}: number", $"{path}: string"],
            _ when type.IsEnum => Enum.GetValues(type).Cast<object>()
                .Select(value => $"{path}: {value} is {JsonSerializer.Serialize(value, info)}"),
            _ => [$"{path}: {KindOf(type)}"],
        };
    }

    private static string KindOf(Type type) =>
        type == typeof(bool) ? "boolean"
        : type == typeof(string) ? "string"
        : type.IsPrimitive ? "number"
        : type.Name;
}
