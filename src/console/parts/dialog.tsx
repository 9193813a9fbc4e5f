/** Modal forms. Every change is made in one, so nothing happens on a single click, and a failure is shown beside its input. */
import type { ComponentChildren, TargetedMouseEvent, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { useMay } from '../state/abilities.ts';
import type { Ability, Resource } from '../state/abilities.ts';
import { session } from '../state/api.ts';
import { visible } from '../state/format.ts';
import { Notice } from './basics.tsx';
import { useConfirmation } from './confirmation.ts';
import type { Change, Confirmation, Fields, Plan, Preview, Submit } from './confirmation.ts';
import { Effects, isHarmless, readPreview, useEffects } from './effects.tsx';
import type { PreviewRequest } from './effects.tsx';
import { announce } from './result.tsx';

export type { Fields, Preview, Send, ShowProgress, Submit } from './confirmation.ts';

export type FormProps = {
  /** The label of the button that makes the change. */
  readonly submit: string;
  readonly danger?: boolean;
  /** The user must type one of these names. */
  readonly typedName?: readonly string[] | undefined;
  /** What the change destroys is shown when the form opens. If it depends on the fields, it is shown for a second confirmation. */
  readonly effects?: PreviewRequest | ((fields: Fields) => PreviewRequest) | undefined;
  readonly children?: ComponentChildren;
} & ({ readonly onSubmit: Submit } | { readonly onPreview: Preview });

type FormEvents = { readonly onBusy?: (isBusy: boolean) => void; readonly onClose?: (() => void) | undefined };

/** A request cannot be taken back, so a running change offers only to stop, and only if it has several. */
function Leave({ flow, onClose }: { flow: Confirmation; onClose: () => void }): VNode | null {
  const { phase, progress, stop } = flow;
  if (phase === 'editing' || phase === 'previewing')
    return (
      <button key="cancel" type="button" onClick={onClose}>
        Cancel
      </button>
    );
  return progress === null ? null : (
    <button key="stop" type="button" disabled={phase === 'stopping'} onClick={stop}>
      Stop
    </button>
  );
}

async function planOf(request: PreviewRequest, apply: Change): Promise<Plan> {
  const preview = await readPreview(request);
  return { view: <Effects {...preview} />, apply, isHarmless: isHarmless(preview) };
}

export function Form(props: FormProps & FormEvents): VNode {
  const { submit, danger, typedName, effects, onBusy, onClose, children } = props;
  const fixed = useEffects(typeof effects === 'object' ? effects : null);
  const flow = useConfirmation(
    (isBusy) => onBusy?.(isBusy),
    () => onClose?.(),
  );
  const { phase, plan, progress, error } = flow;
  const change = plan?.apply;
  const start = (form: HTMLFormElement): Promise<void> => {
    const data = new FormData(form);
    const fields: Fields = (name) => (data.get(name) as string | null) ?? '';
    if ('onPreview' in props) return flow.preview((send) => props.onPreview(fields, send), form);
    const apply: Change = async (...rest) => {
      if (typedName?.includes(fields('typedName')) === false) throw new Error(`Type ${typedName[0]} to confirm.`);
      return props.onSubmit(fields, ...rest);
    };
    if (typeof effects !== 'function') return flow.apply(apply, form);
    return flow.preview(async () => planOf(effects(fields), apply), form);
  };
  // Neither Enter in a field nor the second half of a double click confirms a preview.
  const confirm = ({ detail, currentTarget: { form } }: TargetedMouseEvent<HTMLButtonElement>): void => {
    if (change && form && detail < 2) void flow.apply(change, form);
  };
  const look = danger === true ? 'danger solid' : 'primary';
  return (
    <form
      class="form"
      onInput={flow.edit}
      onSubmit={(event) => (event.preventDefault(), void start(event.currentTarget))}
    >
      {children}
      {fixed.view}
      {typedName !== undefined && <Field label="Type its name to confirm" name="typedName" required />}
      {plan?.view}
      {progress !== null && <p role="status">{progress} so far. Keep this page open.</p>}
      {error !== null && <Notice tone="bad">{visible(error)}</Notice>}
      <div class="actions">
        {onClose && <Leave flow={flow} onClose={onClose} />}
        {'onPreview' in props || change ? (
          <button type="submit" class={change ? undefined : 'primary'} aria-busy={phase === 'previewing'}>
            Preview
          </button>
        ) : (
          <button type="submit" class={look} aria-busy={phase !== 'editing'} disabled={fixed.isBlocked}>
            {submit}
          </button>
        )}
        {change && (
          <button
            type="button"
            class={effects ? 'danger solid' : look}
            aria-busy={phase !== 'editing'}
            onClick={confirm}
          >
            {effects ? `${submit} anyway` : submit}
          </button>
        )}
      </div>
    </form>
  );
}

export function Modal({
  title,
  isLocked = false,
  onClose,
  children,
}: {
  title: string;
  /** Escape does not close it. */
  isLocked?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close();
  }, []);
  // A browser lets a page prevent only the first Escape.
  const onClosed = (): void =>
    isLocked && dialog.current?.isConnected === true ? dialog.current.showModal() : onClose();
  return (
    <dialog ref={dialog} aria-label={title} onCancel={(event) => isLocked && event.preventDefault()} onClose={onClosed}>
      <h2>{visible(title)}</h2>
      {children}
    </dialog>
  );
}

type ActionProps = FormProps & { label: string; title?: string; primary?: boolean; needs?: Ability; on?: Resource };

/**
 * A button that opens a form. Absent on a read-only node, and if the user lacks what it `needs`.
 * The form closes when its title, its table row or its `Subject` changes, so it never turns into another action.
 */
export function Action(props: ActionProps): VNode | null {
  const isAllowed = useMay(props.needs, props.on);
  if (!isAllowed || (typeof session.value === 'object' && session.value?.readOnly === true)) return null;
  return <Opener key={props.title ?? props.label} {...props} />;
}

function Opener({ label, title = label, primary, ...form }: ActionProps): VNode {
  const [isOpen, setOpen] = useState(false);
  const [isBusy, setBusy] = useState(false);
  /** The page on which the form waits for the user. A form that is submitting reports its own result. */
  const waitingAt = useRef<string | null>(null);
  const setWaiting = (isWaiting: boolean): void => void (waitingAt.current = isWaiting ? location.hash : null);
  const show = (shown: boolean): void => {
    setOpen(shown);
    setWaiting(shown);
  };
  useLayoutEffect(
    () => () => {
      if (waitingAt.current === location.hash)
        announce({
          outcome: 'unchanged',
          text: `"${title}" was closed, because what it applied to has changed or is gone.`,
        });
    },
    [],
  );
  const close = (): void => show(false);
  const onBusy = (busy: boolean): void => {
    setBusy(busy);
    setWaiting(!busy);
  };
  return (
    <>
      <button
        type="button"
        class={primary === true ? 'primary' : form.danger === true ? 'danger' : undefined}
        aria-haspopup="dialog"
        onClick={() => show(true)}
      >
        {label}
      </button>
      {isOpen && (
        <Modal title={title} isLocked={isBusy} onClose={close}>
          <Form {...form} onBusy={onBusy} onClose={close} />
        </Modal>
      )}
    </>
  );
}

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly initial?: string;
  readonly hint?: string;
  readonly type?: 'text' | 'number' | 'password' | 'new-password' | 'lines';
  readonly required?: boolean;
}

const AUTOCOMPLETE: Readonly<Record<string, string>> = { password: 'current-password', 'new-password': 'new-password' };

export function Field({ label, name, initial = '', hint = '', type = 'text', required = false }: FieldProps): VNode {
  const shared = { name, required, placeholder: hint, defaultValue: initial, spellcheck: false };
  return (
    <label class="field">
      <span>{label}</span>
      {type === 'lines' ? (
        <textarea {...shared} rows={4} />
      ) : type === 'number' ? (
        // A browser's number field refuses 1,000.
        <input {...shared} inputMode="numeric" autocomplete="off" />
      ) : (
        <input {...shared} type={type.replace('new-', '') as 'text'} autocomplete={AUTOCOMPLETE[type] ?? 'off'} />
      )}
    </label>
  );
}

/** The browser keeps the choice, so that a render does not reset it. */
export function Options({
  values,
  labels,
  initial,
}: {
  values: readonly string[];
  labels?: Readonly<Record<string, string>>;
  initial?: string | undefined;
}): VNode {
  return (
    <>
      {values.map((value) => (
        <option key={value} value={value} {...{ defaultSelected: value === initial }}>
          {labels?.[value] ?? value}
        </option>
      ))}
    </>
  );
}

export function Select({
  label,
  name,
  ...options
}: Parameters<typeof Options>[0] & { label: string; name: string }): VNode {
  return (
    <label class="field">
      <span>{label}</span>
      <select name={name}>
        <Options {...options} />
      </select>
    </label>
  );
}
