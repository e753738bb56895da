using System.Collections.Concurrent;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Hyperion;
using Hyperion.SerializerFactories;
using Hyperion.ValueSerializers;

namespace Gossip.Actors.Features.TopicActors;

/// <summary>
/// Stores a <see cref="BigInteger"/> as the 32-bit digits of its magnitude and then its sign, or
/// as null and then its value if that is small. Hyperion would store its private fields, whose
/// types depend on the version of .NET.
/// </summary>
internal sealed class BigIntegerFormat : ValueSerializerFactory
{
    private const byte NullMarker = 0;

    public override bool CanSerialize(Serializer serializer, Type type) =>
        type == typeof(BigInteger);

    public override bool CanDeserialize(Serializer serializer, Type type) =>
        CanSerialize(serializer, type);

    public override ValueSerializer BuildSerializer(
        Serializer serializer, Type type, ConcurrentDictionary<Type, ValueSerializer> typeMapping)
    {
        var format = new ObjectSerializer(type);
        format.Initialize(Read, Write);
        return typeMapping.GetOrAdd(type, format);
    }

    private static void Write(Stream stream, object value, SerializerSession session)
    {
        session.TrackSerializedObject(value);
        var number = (BigInteger)value;
        var magnitude = BigInteger.Abs(number);
        if (magnitude <= int.MaxValue)
        {
            stream.WriteByte(NullMarker);
            session.Serializer.Serialize((int)number, stream, session);
            return;
        }

        var digits = new uint[(magnitude.GetBitLength() + 31) / 32];
        magnitude.TryWriteBytes(MemoryMarshal.AsBytes(digits.AsSpan()), out _, isUnsigned: true);
        session.Serializer.Serialize(digits, stream, session);
        session.Serializer.Serialize(number.Sign, stream, session);
    }

    private static object Read(Stream stream, DeserializerSession session)
    {
        // References count objects in the order in which they begin, so this precedes the digits.
        object number = default(BigInteger);
        session.TrackDeserializedObject(number);
        var magnitude = session.Serializer.Deserialize(stream, session) is uint[] digits
            ? new BigInteger(MemoryMarshal.AsBytes(digits.AsSpan()), isUnsigned: true)
            : BigInteger.One;
        Unsafe.Unbox<BigInteger>(number) =
            magnitude * (int)session.Serializer.Deserialize(stream, session);
        return number;
    }
}
