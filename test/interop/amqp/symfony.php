<?php
// Symfony Messenger's AMQP transport with a worker on another node: setup, confirms, a delay, retries and a failure transport.
use Symfony\Component\DependencyInjection\ServiceLocator;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger\Bridge\Amqp\Transport\{AmqpTransport, Connection};
use Symfony\Component\Messenger\{Envelope, MessageBus, Worker};
use Symfony\Component\Messenger\Event\WorkerRunningEvent;
use Symfony\Component\Messenger\EventListener\{SendFailedMessageForRetryListener, SendFailedMessageToFailureTransportListener};
use Symfony\Component\Messenger\Handler\HandlersLocator;
use Symfony\Component\Messenger\Middleware\HandleMessageMiddleware;
use Symfony\Component\Messenger\Retry\MultiplierRetryStrategy;
use Symfony\Component\Messenger\Stamp\DelayStamp;

foreach (['Messenger', 'Messenger/Bridge/Amqp', 'EventDispatcher', 'DependencyInjection'] as $component) {
    require_once "Symfony/Component/$component/autoload.php";
}

class Job
{
    public function __construct(public string $value) {}
}

function show(string $step, $outcome): void
{
    echo json_encode([$step, $outcome]), "\n";
}

function transport(string $address, string $name): AmqpTransport
{
    return new AmqpTransport(Connection::fromDsn("amqp://guest:guest@$address/%2f/$name", ['confirm_timeout' => 30]));
}

function forJobs(object $service): ServiceLocator
{
    return new ServiceLocator(['jobs' => fn () => $service]);
}

$name = uniqid('php');
[$sender, $receiver, $failed] = [transport($argv[1], $name), transport(end($argv), $name), transport(end($argv), "$name-failed")];
$seen = [];
$handle = function (Job $job) use (&$seen) {
    $seen[] = $job->value;
    if ($job->value === 'poison') throw new RuntimeException('expected');
};
$bus = new MessageBus([new HandleMessageMiddleware(new HandlersLocator([Job::class => [$handle]]))]);

$work = function (int $count) use (&$seen, $receiver, $failed, $bus): array {
    $seen = [];
    $deadline = time() + 60;
    $events = new EventDispatcher();
    $events->addSubscriber(new SendFailedMessageForRetryListener(forJobs($receiver), forJobs(new MultiplierRetryStrategy(2, 200))));
    $events->addSubscriber(new SendFailedMessageToFailureTransportListener(forJobs($failed)));
    $events->addListener(WorkerRunningEvent::class, function ($event) use (&$seen, $count, $deadline) {
        if (count($seen) >= $count || time() > $deadline) $event->getWorker()->stop();
    });
    (new Worker(['jobs' => $receiver], $bus, $events))->run(['sleep' => 50_000]);
    return $seen;
};

foreach (['a', 'b', 'c'] as $value) $sender->send(new Envelope(new Job($value)));
show('messages', $work(3));

$started = microtime(true);
$sender->send(new Envelope(new Job('late'), [new DelayStamp(3000)]));
$sender->send(new Envelope(new Job('now')));
show('delay', [$work(2), microtime(true) - $started > 2.9]);

$sender->send(new Envelope(new Job('poison')));
show('retries', $work(3));
show('failure transport', array_map(fn ($envelope) => $envelope->getMessage()->value, iterator_to_array($failed->get())));
