using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.Actors.Api.Contracts.Serialization;

/// <summary>
/// Reads a stack in its original order. System.Text.Json writes a stack from the top and pushes the
/// elements in the same order, which reverses it.
/// </summary>
internal sealed class JsonStacks : JsonConverterFactory
{
    private static readonly Type[] Stacks =
    [
        typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>),
        typeof(IImmutableStack<>),
    ];

    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.IsGenericType && Stacks.Contains(typeToConvert.GetGenericTypeDefinition());

    public override JsonConverter CreateConverter(
        Type typeToConvert, JsonSerializerOptions options)
    {
        var converter = typeof(Converter<,>)
            .MakeGenericType(typeToConvert, typeToConvert.GenericTypeArguments[0]);
        return (JsonConverter)Activator.CreateInstance(converter)!;
    }

    private sealed class Converter<TStack, T> : JsonConverter<TStack>
        where TStack : IEnumerable<T>
    {
        public override TStack Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var elements = JsonSerializer.Deserialize<T[]>(ref reader, options)!;
            Array.Reverse(elements);
            IEnumerable<T> stack = typeof(TStack) == typeof(Stack<T>) ? new Stack<T>(elements)
                : typeof(TStack) == typeof(ConcurrentStack<T>) ? new ConcurrentStack<T>(elements)
                : ImmutableStack.Create(elements);
            return (TStack)stack;
        }

        public override void Write(
            Utf8JsonWriter writer, TStack value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IEnumerable<T>>(writer, value, options);
    }
}
