using System.Buffers;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.SignalR.Messages;

/// <summary>
/// A message to or from a client, serialized once for each hub protocol. Other instances pass the
/// bytes on, and need not know the types of the arguments.
/// </summary>
internal sealed class HubPayload(SerializedMessage[] forms)
{
    public static HubPayload None { get; } = new([]);

    public IReadOnlyList<SerializedMessage> Forms => forms;

    public SerializedHubMessage Serialized { get; } = new(forms);

    public static HubPayload Serialize(HubMessage message, IHubProtocol[] protocols) =>
        new([.. protocols.Select(p => new SerializedMessage(p.Name, p.GetMessageBytes(message)))]);

    /// <summary>Returns null if the message was not serialized for the protocol.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public ReadOnlyMemory<byte>? BytesFor(IHubProtocol protocol)
    {
        foreach (var form in forms)
        {
            if (form.ProtocolName == protocol.Name)
            {
                return form.Serialized;
            }
        }

        return null;
    }

    /// <summary>Reads a client's result. One that is not of the type becomes an error.</summary>
    public CompletionMessage ParseCompletion(IHubProtocol[] protocols, string id, Type type)
    {
        var error = $"Error trying to deserialize result to {type.Name}.";
        if (Array.Find(protocols, p => BytesFor(p) is not null) is not { } protocol)
        {
            return CompletionMessage.WithError(id, $"{error} This instance lacks its protocol.");
        }

        try
        {
            var bytes = new ReadOnlySequence<byte>(BytesFor(protocol)!.Value);
            protocol.TryParseMessage(ref bytes, new ResultBinder(type), out var parsed);
            return parsed as CompletionMessage ?? CompletionMessage.WithError(id, error);
        }
        catch (InvalidDataException e)
        {
            return CompletionMessage.WithError(id, $"{error} {e.Message}");
        }
    }

    private sealed class ResultBinder(Type type) : IInvocationBinder
    {
        public Type GetReturnType(string invocationId) => type;

        public IReadOnlyList<Type> GetParameterTypes(string methodName) => [];

        public Type GetStreamItemType(string streamId) => typeof(RawResult);
    }
}
