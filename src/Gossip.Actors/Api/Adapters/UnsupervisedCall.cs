using Akka.Streams;
using Akka.Streams.Stage;

namespace Gossip.Actors.Api.Adapters;

/// <summary>
/// Calls a function for one element at a time, and fails the stream with its exception. Akka's
/// SelectAsync would drop the element instead if the application sets a resuming supervision
/// strategy, and a later acknowledgement would then include it.
/// </summary>
internal sealed class UnsupervisedCall<TIn, TOut> : GraphStage<FlowShape<TIn, TOut>>
{
    private readonly Func<TIn, Task<TOut>> _call;

    public UnsupervisedCall(Func<TIn, Task<TOut>> call)
    {
        _call = call;
        Shape = new(new("UnsupervisedCall.in"), new("UnsupervisedCall.out"));
    }

    public override FlowShape<TIn, TOut> Shape { get; }

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) =>
        new Logic(Shape, _call);

    private sealed class Logic : InAndOutGraphStageLogic
    {
        private readonly FlowShape<TIn, TOut> _shape;
        private readonly Func<TIn, Task<TOut>> _call;
        private readonly Action<TOut> _onResult;
        private readonly Action<Exception> _onFailure;
        private bool _isCalling;

        public Logic(FlowShape<TIn, TOut> shape, Func<TIn, Task<TOut>> call)
            : base(shape)
        {
            (_shape, _call) = (shape, call);
            _onResult = GetAsyncCallback<TOut>(OnResult);
            _onFailure = GetAsyncCallback<Exception>(FailStage);
            SetHandler(shape.Inlet, this);
            SetHandler(shape.Outlet, this);
        }

        public override void OnPull() => Pull(_shape.Inlet);

        public override void OnPush()
        {
            _isCalling = true;
            _ = CallAsync(Grab(_shape.Inlet));
        }

        public override void OnUpstreamFinish()
        {
            if (!_isCalling)
            {
                CompleteStage();
            }
        }

        private async Task CallAsync(TIn element)
        {
            try
            {
                _onResult(await _call(element).ConfigureAwait(false));
            }
#pragma warning disable CA1031 // Not swallowed: the stream fails with it.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _onFailure(e);
            }
        }

        private void OnResult(TOut result)
        {
            _isCalling = false;
            Push(_shape.Outlet, result);
            if (IsClosed(_shape.Inlet))
            {
                CompleteStage();
            }
        }
    }
}
