using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// Writes messages as JSON. System.Text.Json writes only the properties of a declared type, and
/// says nothing about the rest. This class refuses such a value instead. Thread-safe.
/// </summary>
internal sealed class JsonMessages
{
    private readonly JsonSerializerOptions _writing;

    public JsonMessages(JsonSerializerOptions given)
    {
        Options = new(given);
        _writing = new(Options.Writing)
        {
            TypeInfoResolver = Options.Writing.TypeInfoResolver!
                .WithAddedModifier(Watch).WithAddedModifier(SpareComputedMembers),
        };
        _writing.MakeReadOnly();
    }

    public static JsonMessages Default { get; } = new(new());

    public JsonMessageOptions Options { get; }

    /// <exception cref="GossipException">message-invalid.</exception>
    public void ThrowIfLossy(Type type)
    {
        if (Options.ReadingOf(type).LossesIn(type) is { } losses)
        {
            throw new GossipException(
                GossipErrorCodes.MessageInvalid,
                $"A message of type {JsonTypes.NameInCode(type)} would not arrive as it was sent. "
                + $"{losses} Mark a member with [JsonIgnore] if it is not needed. To set JSON "
                + "options, call WithJsonOptions, or pass them to the constructor of "
                + "MessageTypes.");
        }
    }

    /// <summary>
    /// Whether writing a value as the declared type would ignore its runtime type. It does not if
    /// the type is a collection, has a converter, or lists its derived types.
    /// </summary>
    public bool Ignores(Type declared, Type actual) => declared != actual
        && _writing.GetTypeInfo(declared)
            is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null };

    /// <summary>The derived types that a type lists; null if there are none.</summary>
    public JsonPolymorphismOptions? PolymorphismOf(Type type)
    {
        try
        {
            return _writing.GetTypeInfo(type).PolymorphismOptions;
        }
        catch (Exception e) when (e is InvalidOperationException or NotSupportedException)
        {
            // A type that has a serializer of its own need not suit this one.
            return null;
        }
    }

    /// <exception cref="GossipException">message-type-unknown.</exception>
    /// <exception cref="NotSupportedException">A part of the message would be lost.</exception>
    public byte[] Write(Type declared, object message)
    {
        var actual = message.GetType();
        return !Ignores(declared, actual) || IsProxy(actual, declared)
            ? JsonSerializer.SerializeToUtf8Bytes(message, declared, _writing)
            : throw new GossipException(
                GossipErrorCodes.MessageTypeUnknown,
                $"No reader could read this {actual.Name}, because only its base type "
                + $"{declared.Name} is registered. Register it with "
                + $"AddMessage<{actual.Name}>(name) or MessageTypes.Add<{actual.Name}>(name), or "
                + $"{ListingOf(declared, actual)}.");
    }

    private static string ListingOf(Type declared, Type actual) =>
        $"add [JsonDerivedType(typeof({JsonTypes.NameInCode(actual)}), \"name\")] to "
        + JsonTypes.NameInCode(declared);

    /// <summary>A class that was generated at run time, as for EF Core's lazy loading.</summary>
    private static bool IsProxy(Type actual, Type declared) =>
        actual.Assembly.IsDynamic && actual.BaseType == declared && !declared.IsAbstract;

    private static void Watch(JsonTypeInfo contract)
    {
        var declared = contract.Type;
        var isCollection = contract.ElementType is not null;
        if (declared.IsSealed || (isCollection ? declared.IsInterface
            : contract.Kind != JsonTypeInfoKind.Object))
        {
            return;
        }

        // The serializer's own error for a type that is not listed names no remedy.
        contract.PolymorphismOptions?.UnknownDerivedTypeHandling =
            JsonUnknownDerivedTypeHandling.FallBackToNearestAncestor;

        // Most values have their declared type, and cost one comparison.
        var (own, accepted) = (contract.OnSerializing, declared);
        contract.OnSerializing = value =>
        {
            own?.Invoke(value);
            var actual = value.GetType();
            if (actual == declared || actual == accepted)
            {
                return;
            }

            // The serializer appends the path of the member to this type of exception.
            accepted = IsProxy(actual, declared)
                || (isCollection && !JsonTypes.DataBesideElements(actual).Any())
                ? actual
                : throw new NotSupportedException(
                    $"A {JsonTypes.NameInCode(actual)} would lose what it adds to "
                    + $"{JsonTypes.NameInCode(declared)}. To keep that, "
                    + (isCollection ? "put it beside the collection" : ListingOf(declared, actual))
                    + ".");
        };
    }

    /// <summary>
    /// Readers compute a member such as <c>IPayment Payment =&gt; Card</c> themselves, so nothing
    /// of its value can be lost.
    /// </summary>
    private void SpareComputedMembers(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || contract.NumberHandling is not null)
        {
            return;
        }

        // A converter cannot be combined with number handling.
        var plain = Options.Writing;
        var computed = new JsonReadOnlyMembers(plain.GetTypeInfo(contract.Type)).Unread
            .Where(member => member is { CustomConverter: null, NumberHandling: null })
            .Where(member => !member.IsExtensionData)
            .Where(member => plain.GetTypeInfo(member.PropertyType).Kind != JsonTypeInfoKind.None)
            .Select(member => member.Name).ToHashSet();
        foreach (var member in contract.Properties.Where(member => computed.Contains(member.Name)))
        {
            member.CustomConverter = (JsonConverter)Activator.CreateInstance(
                typeof(Unwatched<>).MakeGenericType(member.PropertyType), plain)!;
        }
    }

    private sealed class Unwatched<T>(JsonSerializerOptions plain) : JsonConverter<T>
    {
        public override T Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, plain);
    }
}
