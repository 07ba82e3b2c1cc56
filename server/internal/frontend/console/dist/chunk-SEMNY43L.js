import{a as r}from"./chunk-4DJMY3TS.js";import{La as e,b as t}from"./app.js";function u(s=!0){let[d,i]=t(!1),o=s&&!d;return e(o?"editor":"",()=>r().then(()=>i(!0)),{every:o?3e3:0}),!o}export{u as a};
