using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>Reads one member that has no public setter.</summary>
/// <param name="member">The member, as the serializer describes it.</param>
/// <param name="type">The type as which it is read.</param>
/// <param name="store">Stores a value in an object.</param>
internal sealed class JsonSetter(JsonPropertyInfo member, Type type, Action<object, object?> store)
{
    private readonly bool _acceptsNull = AcceptsNull(member);

    public void Set(object owner, object? value)
    {
        if (value is not null || _acceptsNull)
        {
            store(owner, value);
        }
    }

    /// <summary>Returns a member that fails if its JSON does not fit.</summary>
    public JsonPropertyInfo Strict(JsonTypeInfo owner) => Describe(owner, member.Name, Set);

    /// <summary>Returns a member that keeps its initial value if its JSON does not fit.</summary>
    public JsonPropertyInfo Tolerant(JsonTypeInfo owner)
    {
        // A member's converter and number handling apply only while it is part of an object.
        var box = JsonTypeInfo.CreateJsonTypeInfo<StrongBox<object?>>(owner.Options);
        box.CreateObject = () => new();
        box.NumberHandling = owner.NumberHandling;
        box.Properties.Add(Describe(box, "v", (it, value) => ((IStrongBox)it).Value = value));

        var tolerant = owner.CreateJsonPropertyInfo(typeof(JsonElement), member.Name);
        tolerant.Set = (target, json) =>
        {
            var value = JsonMarshal.GetRawUtf8Value((JsonElement)json!);
            byte[] boxed = [.. "{\"v\":"u8, .. value, .. "}"u8];
            try
            {
                Set(target, JsonSerializer.Deserialize(boxed, box)!.Value);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The strict reading has failed before, and its error is reported.
            }
        };
        return tolerant;
    }

    /// <summary>
    /// Other languages write null for an empty list, so a collection keeps its initial value unless
    /// it is declared nullable. The serializer takes code without annotations for nullable.
    /// </summary>
    private static bool AcceptsNull(JsonPropertyInfo member)
    {
        var isCollection = member.PropertyType != typeof(string)
            && member.PropertyType.IsAssignableTo(typeof(IEnumerable));
        return isCollection && member.AttributeProvider is PropertyInfo property
            ? new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable
            : member.IsGetNullable;
    }

    private JsonPropertyInfo Describe(JsonTypeInfo owner, string name, Action<object, object?> set)
    {
        var settable = owner.CreateJsonPropertyInfo(type, name);
        settable.AttributeProvider = member.AttributeProvider;
        settable.CustomConverter = member.CustomConverter;
        settable.NumberHandling = member.NumberHandling;
        settable.Set = set;
        return settable;
    }
}
